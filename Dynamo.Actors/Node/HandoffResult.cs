namespace Dynamo.Actors.Node;

internal enum HandoffEnding
{
    Done,

    /// <summary>The node has stored writes, and counted in quorums, until its end.</summary>
    Skipped,

    Failed,
    TimedOut,
}

/// <summary>How the handoff of a stopping node has ended.</summary>
/// <param name="Reason">Follows the word "because"; empty if the handoff is done.</param>
internal sealed record HandoffResult(HandoffEnding Ending, string Reason)
{
    public static readonly HandoffResult Done = new(HandoffEnding.Done, "");

    public static HandoffResult Skipped(string reason) => new(HandoffEnding.Skipped, reason);

    public static HandoffResult Failed(string reason) => new(HandoffEnding.Failed, reason);

    public static HandoffResult TimedOut(string reason) => new(HandoffEnding.TimedOut, reason);
}
