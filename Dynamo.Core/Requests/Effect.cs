using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Requests;

/// <summary>A coordinator's next action for one request. A place is a participant's index in <see cref="Coordination.Participants"/>.</summary>
internal abstract record Effect
{
    private Effect()
    {
    }

    /// <summary>Ask the participant for its whole set.</summary>
    public sealed record AskWhole(int Place) : Effect;

    /// <summary>Ask the participant for its whole set in slices: the set does not fit one message.</summary>
    public sealed record AskSlices(int Place) : Effect;

    /// <summary>Ask the participant for the digest of its set.</summary>
    public sealed record AskDigest(int Place) : Effect;

    /// <summary>Write to the node's own store (or hint buffer, where it is a fallback), which mints the write's dot.</summary>
    public sealed record Mint : Effect
    {
        internal static readonly Mint Instance = new();
    }

    /// <summary>Send the participant <see cref="PutCoordination.Stored"/>.</summary>
    public sealed record Store(int Place) : Effect;

    /// <summary>Let the node's own store stamp the write again, later than a write that a replica keeps in its place.</summary>
    public sealed record Restamp(StampAgain Again) : Effect;

    /// <summary>Keep <see cref="PutCoordination.Stored"/> here, as a hint for the node.</summary>
    public sealed record KeepHint(NodeId Node) : Effect;

    /// <summary>Pass the whole request on to a participant, or to the next one if it refuses. Its reply goes back to the client.</summary>
    public sealed record PassOn(NodeId Node) : Effect;

    /// <summary>Warn the operator of a key with many siblings, whose writers do not pass contexts on.</summary>
    public sealed record WarnOfSiblings(int Siblings, int Limit) : Effect;

    /// <summary>Answer the client, once for each request that is not passed on.</summary>
    public sealed record Reply(Outcome Outcome) : Effect;

    /// <summary>Send the participant <see cref="GetCoordination.Merged"/>; nobody waits for its answer (section 5 of the paper).</summary>
    public sealed record Repair(int Place) : Effect;

    /// <summary>The request is over. Always the last effect; later events of the quorum add none.</summary>
    public sealed record Done : Effect
    {
        internal static readonly Done Instance = new();
    }
}
