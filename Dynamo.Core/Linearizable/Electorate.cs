using System.Collections.Immutable;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Linearizable;

/// <summary>The ring and the N under which a round counts its votes.</summary>
internal readonly record struct RoundBasis(long Epoch, ulong PlanId, int N)
{
    /// <summary>Whether a replica's vote may count. The replica checks its own view after it has read or stored.</summary>
    /// <param name="view">That of the replica.</param>
    public bool Admits(ClusterView view, StorageKey key)
    {
        var (state, bucket) = (view.State, key.Bucket);
        if (view.Ring.IsNone || !state.IsLinearizable(bucket)) return false;
        // The partition may have been copied to its next owners already, and this round does not ask them.
        if ((state.Ring.Epoch, state.Ring.PlanId).CompareTo((Epoch, PlanId)) > 0) return false;
        var replicas = Placement.For(state, key, N);
        if (replicas.Move is not null || state.BucketTable[bucket].Entry?.Options.Quorum.N != N) return false;
        // A former owner may have dropped the key.
        return replicas.Primaries.Contains(view.Self) || replicas.NextPrimaries.Contains(view.Self);
    }
}

/// <summary>
/// The replicas that vote on a key: its primaries, and while its partition moves, those of the next ring too. A step needs a
/// majority of each table.
/// </summary>
internal sealed class Electorate
{
    // Of two equal stores, one may have to finish a running commit first, and so take twice as long.
    private const int FasterFactor = 3;

    private readonly QuorumGroup[] _tables;

    public Electorate(ClusterState state, StorageKey key, int n)
    {
        var replicas = Placement.For(state, key, n);
        ImmutableArray<NodeId> current = [.. replicas.Primaries], next = replicas.NextPrimaries;
        Basis = new RoundBasis(state.Ring.Epoch, state.Ring.PlanId, n);
        var majority = QuorumGroup.MajorityOf(current);
        _tables = next.IsEmpty ? [majority] : [majority, QuorumGroup.MajorityOf(next)];
        Voters = [.. current.Union(next)];
        // The coordinator's store must be among the sources of every later refill of the key.
        Coordinators = next.IsEmpty ? current
            : Voters.RemoveAll(node => !next.Contains(node) || !(current.Contains(node) || state.Ring.IsKnownByAll));
    }

    public RoundBasis Basis { get; }

    public ImmutableArray<NodeId> Voters { get; }

    /// <summary>The voters that may propose, in the order in which all nodes try them.</summary>
    public ImmutableArray<NodeId> Coordinators { get; }

    /// <summary>The votes that a step needs in the current table.</summary>
    public int Majority => _tables[0].Needed;

    /// <returns>The first table that lacks votes; null: the votes are a quorum.</returns>
    public (int Needed, int Had)? Shortfall(Func<NodeId, bool> hasVoted) => QuorumGroup.Shortfall(_tables, hasVoted);

    public bool IsQuorum(Func<NodeId, bool> hasVoted) => Shortfall(hasVoted) is null;

    /// <summary>The coordinators that a request tries in turn: those that are up, or else all.</summary>
    public ImmutableArray<NodeId> Route(ClusterView view) =>
        Coordinators.RemoveAll(node => !view.IsHealthy(node)) is { IsEmpty: false } healthy ? healthy : Coordinators;

    /// <summary>
    /// The coordinators that should get a request because this node's store lags. Only those that follow this node
    /// qualify, so that no request comes back.
    /// </summary>
    /// <param name="stores">The latency of writes, to the own store and to the peers' stores.</param>
    /// <param name="ownWait">See <see cref="Round.OwnWait"/>. Only one write to each store is timed at a time.</param>
    public ImmutableArray<NodeId> FasterCoordinators(
        ClusterView view, NodeLags stores, TimeSpan ownWait, TimeSpan replicaTimeout, TimeSpan now)
    {
        if (ownWait < replicaTimeout && !stores.Avoids(view.Self, replicaTimeout, now)) return [];
        var ownLatency = stores.WorstLatencyOf(view.Self, now);
        var limit = (ownWait > ownLatency ? ownWait : ownLatency) / FasterFactor;
        var following = Coordinators.SkipWhile(node => node != view.Self).Skip(1);
        return [.. following.Where(node => view.IsHealthy(node) && stores.WorstLatencyOf(node, now) < limit)];
    }
}
