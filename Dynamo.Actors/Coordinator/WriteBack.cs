using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Settles the result of a get: repairs primaries until a majority holds the set, so that every later majority read
/// finds it. The repair keeps the set's dots, so it makes no sibling and needs no right to write.
/// </summary>
/// <param name="context">The coordinator.</param>
/// <param name="key">The key that was read.</param>
/// <param name="set">The get's result.</param>
/// <param name="holders">The primaries that have responded with that set.</param>
internal sealed class WriteBack(RequestContext context, StorageKey key, VersionSet set, HashSet<NodeId> holders)
{
    private Action<bool>? _onEnd;
    private int _pending;

    // Counted in the current view, because the ring or N may have changed since the get began.
    private bool IsSettled =>
        set.IsEmpty || (Majorities() is { } groups && QuorumGroup.Shortfall(groups, holders.Contains) is null);

    /// <param name="onEnd">Called once, at once if the replicas agree. False: no majority is known to hold the set.</param>
    public void Start(Action<bool> onEnd)
    {
        if (IsSettled)
        {
            onEnd(true);
            return;
        }
        _onEnd = onEnd;
        var repair = new WriteItem(key, set, null, context.OptionsOf(key.Bucket).Conflicts, WriteCause.ReadRepair);
        var primaries = (Majorities() ?? []).SelectMany(group => group.Nodes);
        foreach (var node in primaries.Except(holders).Where(context.View.IsHealthy).ToArray())
        {
            if (context.Replicas.TryWrite(node, repair, (outcome, _, _, _) => OnWritten(node, outcome), isAwaited: true))
                _pending++;
        }
        EndIfDecided();
    }

    private QuorumGroup[]? Majorities()
    {
        var view = context.View;
        if (view.State.MoveOf(key.Bucket) is null) return null;
        var rules = context.OptionsOf(key.Bucket).Quorum;
        return ReadQuorums.Of(view, key.Bucket, rules, view.Ring.PartitionOf(key.Token), ReadPurpose.Feed);
    }

    private void OnWritten(NodeId node, WriteOutcome outcome)
    {
        _pending--;
        if (outcome != WriteOutcome.Refused) holders.Add(node);
        EndIfDecided();
    }

    private void EndIfDecided()
    {
        if (_onEnd is not { } onEnd) return;
        var isSettled = IsSettled;
        if (!isSettled && _pending > 0) return;
        _onEnd = null;
        onEnd(isSettled);
    }
}
