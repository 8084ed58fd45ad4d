using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Coordinator;

/// <summary>Times a coordinator's writes to the local store and to its peers' stores.</summary>
internal sealed class StoreTimes(NodeServices node, IScheduler scheduler, PendingAsks asks)
{
    // The stores that have refused all steps of their last batch. A refusal is quick, whatever the disk does.
    private readonly HashSet<NodeId> _refusing = [];
    private long _lastId;

    /// <summary>No write is lost, since asks time out. A relay costs CPU, so a stall must stand out from the usual ones.</summary>
    public NodeLags Lags { get; } = new(timeout: TimeSpan.MaxValue, stallFactor: 2);

    /// <returns>The id for <see cref="End"/>.</returns>
    public long Begin(NodeId store)
    {
        Lags.Sent(store, ++_lastId, scheduler.MonotonicClock);
        return _lastId;
    }

    public void End(long id) => Lags.Answered(id, scheduler.MonotonicClock);

    /// <summary>Times a write that is no batch.</summary>
    public void Time<T>(NodeId store, Task<T> write)
    {
        var id = ++_lastId;
        if (Lags.Sent(store, id, scheduler.MonotonicClock)) asks.Await(new object(), write, (_, _) => End(id));
    }

    /// <summary>Call with a store's votes on each batch of promises, proposals and commits.</summary>
    public void NoteVotes(NodeId store, ImmutableArray<Vote> votes)
    {
        if (votes.All(vote => vote.Kind is VoteKind.Abstains or VoteKind.Full)) _refusing.Add(store);
        else _refusing.Remove(store);
    }

    /// <inheritdoc cref="Electorate.FasterCoordinators"/>
    public ImmutableArray<NodeId> FasterCoordinators(Electorate electorate, ClusterView view)
    {
        var timeout = node.Settings.Request.ReplicaTimeout;
        var faster = electorate.FasterCoordinators(view, Lags, timeout, scheduler.MonotonicClock);
        return faster.IsEmpty ? faster : faster.RemoveAll(_refusing.Contains);
    }

    /// <summary>Call for each put that avoids the local store. The peers are timed by the puts that they get.</summary>
    public void Probe(StorageKey key)
    {
        var self = node.Settings.Node.Id;
        if (Lags.IsProbeDue(self, scheduler.MonotonicClock)) Time(self, node.ProbeCommit(key));
    }
}
