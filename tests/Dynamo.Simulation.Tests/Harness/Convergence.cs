using Dynamo.Client.DataTypes;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>Inspects the stores of a healed cluster.</summary>
/// <param name="reaps">All tombstones must be gone.</param>
public sealed class Convergence(SimCluster cluster, History history, bool reaps)
{
    // Final reads look ahead, so that a run need not wait for values to expire.
    private const int SecondsAhead = 600;

    public Site? Site { get; init; }

    /// <summary>The copy of the first primary.</summary>
    internal VersionSet SetOf(Key key) => SetAt(cluster.PrimariesOf(key.Stored)[0], key.Stored);

    /// <summary>The reasons why the cluster has not converged. Lazy, with the cheap checks first.</summary>
    public IEnumerable<string> Obstacles()
    {
        foreach (var node in cluster.Nodes)
        {
            node.NoteFailure();
            if (node.Failure is { } failure) yield return failure;
        }
        foreach (var node in cluster.Members)
            if (node.Engine!.Figures.Hints is var hints and > 0) yield return $"{node.Id} still has {hints} hints";
        foreach (var node in cluster.Members.Where(node => node.Engine!.SetAside > 0 && !node.Disk.WasRolledBack))
            yield return $"{node.Id} has set records aside, although its store is no old copy";
        // The row starts with the number of open moves.
        foreach (var node in cluster.Members.Where(node => node.Engine!.GetMeta("resizes") is [> 0, ..]))
            yield return $"{node.Id} still has a change of N in progress";
        foreach (var node in cluster.Members.Where(node => WaitingPlan.Of(node.FullState) is not null))
            yield return $"{node.Id} still has a plan that waits";
        var state = cluster.State;
        if (!state.Ring.IsSettled) yield return $"the ring of epoch {state.Ring.Epoch} is not settled";
        // Nothing is left of a plan that lost.
        foreach (var member in state.Members.Values)
        {
            var owned = state.Ring.Serving.PartitionsOwnedBy(member.Id);
            if (owned > 0 != (member.Status == MemberStatus.Up))
                yield return $"{member.Id} is {member.Status} and owns {owned} partitions";
        }
        // The oracle cannot read a damaged record either.
        if (cluster.Members.FirstOrDefault(node => node.Disk.HasDamagedRecord) is { } damaged)
        {
            yield return $"{damaged.Id} has not rewritten its damaged record";
            yield break;
        }
        foreach (var obstacle in history.Keys.SelectMany(key => Obstacles(state, key.Stored))) yield return obstacle;
    }

    /// <summary>A run loses fewer than W nodes' data, so no report is true.</summary>
    public IEnumerable<Violation> ReportedLosses() =>
        from node in cluster.Members
        let isLost = node.Engine!.GetMeta("losses") is { Length: > 0 }
        where history.Tally.Judges(Rule.TrueLosses) && (isLost || PossibleLoss.Stands(node.FullState))
        select new Violation(Rule.TrueLosses, $"{node.Id} reports a loss that did not happen");

    /// <summary>Adds to the history a final read of each distinct copy of each key.</summary>
    public void ReadAll(Func<Key, bool>? isHeld = null)
    {
        var (state, nowMs) = (cluster.State, cluster.World.TrueTimeMs + (1000 * SecondsAhead));
        foreach (var key in history.Keys.Where(isHeld ?? (_ => true)).ToArray())
        {
            var copies = cluster.PrimariesOf(key.Stored, state).Select(node => new Outcome.Found(SetAt(node, key.Stored), 1));
            foreach (var copy in copies.DistinctBy(copy => (copy.Merged, copy.Values(nowMs).Length)))
            {
                var get = history.Begin(new Operation(Verb.Get, key) { IsFinal = true, Ending = Ending.Ok, Site = Site });
                get.End = get.Start += SecondsAhead;
                Values.Show(get, copy.Values(nowMs), copy.Data(nowMs).Select(DynamoData.Of));
            }
        }
    }

    private IEnumerable<string> Obstacles(ClusterState state, StorageKey key)
    {
        var primaries = cluster.PrimariesOf(key, state);
        var first = SetAt(primaries[0], key);
        foreach (var node in primaries)
        {
            if (SetAt(node, key) is var set && !set.Equals(first))
                yield return $"{key}: {node.Id} holds {set}, {primaries[0].Id} holds {first}";
            if (node.Engine!.Gaps.Covers(key.Token)) yield return $"{key}: {node.Id} is still refilling";
        }
        foreach (var node in cluster.Members.Except(primaries).Where(node => !SetAt(node, key).IsEmpty))
            yield return $"{key}: {node.Id} still has a copy, and is no owner";
        if (first.HasProposal()) yield return $"{key}: a round was never finished: {first}";
        if (reaps && first is { IsEmpty: false, IsDeleted: true }) yield return $"{key}: tombstones are left: {first}";
    }

    private static VersionSet SetAt(SimNode node, StorageKey key) => node.Engine!.Read(new RecordKey(key)).Versions;
}
