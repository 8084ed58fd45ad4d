using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Coordinator;

/// <summary>Times a coordinator's writes to the local store and to its peers' stores.</summary>
internal sealed class StoreTimes(NodeServices node, IScheduler scheduler, PendingAsks asks)
{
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

    /// <summary>Counts a round that another node has run as one write of a step's duration to its store.</summary>
    public void NoteRound(NodeId store, TimeSpan duration)
    {
        var id = ++_lastId;
        if (Lags.Sent(store, id, scheduler.MonotonicClock - (duration / Round.StepsPerRound))) End(id);
    }

    /// <inheritdoc cref="Electorate.FasterCoordinators"/>
    public ImmutableArray<NodeId> FasterCoordinators(Electorate electorate, ClusterView view, TimeSpan ownWait) =>
        electorate.FasterCoordinators(
            view, Lags, ownWait, node.Settings.Request.ReplicaTimeout, scheduler.MonotonicClock);

    /// <summary>Call for each put that avoids the local store. The peers are timed by the puts that they get.</summary>
    public void Probe(StorageKey key)
    {
        var self = node.Settings.Node.Id;
        if (Lags.IsProbeDue(self, scheduler.MonotonicClock)) Time(self, node.ProbeCommit(key));
    }
}
