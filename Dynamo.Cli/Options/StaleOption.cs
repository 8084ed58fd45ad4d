using System.CommandLine;

namespace Dynamo.Cli.Options;

/// <summary>`--allow-stale` of the commands that only read.</summary>
internal sealed class StaleOption
{
    public const string MissedQuorum = "too few complete replicas responded";

    public Option<bool> Flag { get; } =
        CommandLine.Flag("--allow-stale", "Without a quorum, read from the replicas that respond, and warn on stderr.");

    public static void Warn(bool mayBeStale, string cause = MissedQuorum)
    {
        if (mayBeStale) Console.Error.WriteLine($"dynamo: {cause}, so this result may be stale");
    }

    /// <returns>Null: the bucket decides.</returns>
    public bool? Of(ParseResult parsed) => parsed.GetValue(Flag) ? true : null;
}
