using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Linearizable;

/// <summary>The coordinator's surroundings at an event of a <see cref="Round"/>.</summary>
/// <param name="Electorate">Of the key, in that view.</param>
/// <param name="Now">The monotonic clock.</param>
/// <param name="ClusterMs">The cluster time, in milliseconds since 1970.</param>
/// <param name="Jitter">A random number from 0 up to 1.</param>
internal readonly record struct RoundMoment(
    ClusterView View, Electorate Electorate, TimeSpan Now, long ClusterMs, double Jitter)
{
    /// <summary>The own store lags, and another coordinator's does not.</summary>
    public bool HasFasterPeer { get; init; }
}

/// <summary>An action that a <see cref="Round"/> asks of its coordinator.</summary>
internal abstract record RoundEffect
{
    private RoundEffect()
    {
    }

    /// <summary>Sends a step. The vote, or an abstention if the ask fails, goes to <see cref="Round.Voted"/>.</summary>
    /// <param name="Serial">Tells the vote from those on earlier steps.</param>
    public sealed record Ask(NodeId Node, StepRequest Request, int Serial) : RoundEffect;

    /// <summary>Merges a record into a replica that lacks it. No response is awaited.</summary>
    public sealed record Repair(NodeId Node, VersionSet Set) : RoundEffect;

    /// <summary>Asks another coordinator to finish the key's open round. No response is awaited.</summary>
    public sealed record AskToClose : RoundEffect;

    /// <summary>Ends the request here without any effect, so another coordinator may take it.</summary>
    public sealed record PassOn : RoundEffect;

    /// <summary>Ends the request with a state that a majority has chosen.</summary>
    /// <param name="State">After a write: the state that the write itself has made.</param>
    /// <param name="Refusal">Why the condition does not hold; null: it holds.</param>
    /// <param name="Voters">The replicas whose votes have ended the last step.</param>
    public sealed record Decided(VersionSet State, string? Refusal, ImmutableArray<NodeId> Voters) : RoundEffect;

    /// <summary>Ends the request without a quorum.</summary>
    /// <param name="MayBeWritten">The write was proposed, so a later round may still choose it.</param>
    public sealed record Failed(string Reason, int Needed, int Had, bool MayBeWritten) : RoundEffect;
}
