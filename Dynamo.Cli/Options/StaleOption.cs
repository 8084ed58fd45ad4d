using System.CommandLine;

namespace Dynamo.Cli.Options;

/// <summary>`--allow-stale` of the commands that only read.</summary>
internal sealed class StaleOption
{
    public Option<bool> Flag { get; } =
        CommandLine.Flag("--allow-stale", "Without a quorum, read from the replicas that respond, and warn on stderr.");

    public static void Warn(bool mayBeStale)
    {
        if (mayBeStale) Console.Error.WriteLine("dynamo: too few complete replicas responded, so this result may be stale");
    }

    /// <returns>Null: the bucket decides.</returns>
    public bool? Of(ParseResult parsed) => parsed.GetValue(Flag) ? true : null;
}
