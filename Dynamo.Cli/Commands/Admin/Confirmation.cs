using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Guards commands that would make data unavailable, or lose it.</summary>
/// <param name="help">The description of --yes.</param>
internal sealed class Confirmation(string help = "Proceed even if this makes data unavailable.")
{
    public Option<bool> Yes { get; } = CommandLine.Flag("--yes", help);

    /// <param name="harm">Null if the command is harmless.</param>
    /// <param name="remedy">What to do instead, as an imperative.</param>
    public void Require(AdminCall call, string? harm, string remedy)
    {
        if (harm is null) return;
        if (!call.Get(Yes)) throw new UsageException($"{harm}. {remedy}, or confirm with --yes");
        LiveLine.Warn($"warning: {harm}");
    }
}
