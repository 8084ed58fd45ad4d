using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Guards commands that would make data unavailable.</summary>
internal sealed class Confirmation
{
    public Option<bool> Yes { get; } = CommandLine.Flag("--yes", "Proceed even if this makes data unavailable.");

    /// <param name="harm">Null if the command is harmless.</param>
    /// <param name="remedy">What to do instead, as an imperative.</param>
    public void Require(AdminCall call, string? harm, string remedy)
    {
        if (harm is null) return;
        if (!call.Get(Yes)) throw new UsageException($"{harm}. {remedy}, or confirm with --yes");
        LiveLine.Warn($"warning: {harm}");
    }
}
