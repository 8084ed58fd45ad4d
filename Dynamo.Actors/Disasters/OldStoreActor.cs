using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Actors.Disasters;

/// <summary>The old store is as good as an empty one, and the node's actors may start again.</summary>
internal sealed record StoreRenewed;

/// <summary>The old store cannot be set aside, so the node must end.</summary>
internal sealed record StoreNotRenewed(string Reason);

/// <summary>
/// Sets all records and hints of an old store aside, once the node's other actors have stopped, and then restores the recent
/// deletes. The cluster's state is saved last, so a store that crashes meanwhile is found to be old again.
/// </summary>
internal sealed class OldStoreActor(
    DynamoSettings settings, IStorageEngine engine, ClusterState state, RecentDeletes deletes, IActorRef[] stopping)
    : BackgroundJob("setting the old store's records aside")
{
    private readonly SetAsideRecords _records = new(engine, new DamagedRecords(Context.Parent));
    private int _running = stopping.Length;
    private bool _isMarked;

    protected override TimeSpan Interval => settings.Transfers.RetryInterval;

    private long Left => engine.Figures.Keys + engine.Figures.Hints;

    public static Props Props(
        DynamoSettings settings, IStorageEngine engine, ClusterState state, RecentDeletes deletes, IActorRef[] stopping) =>
        Akka.Actor.Props.Create(() => new OldStoreActor(settings, engine, state, deletes, stopping));

    protected override void PreStart()
    {
        foreach (var actor in stopping) Context.Watch(actor);
    }

    protected override void OnReceive(object message)
    {
        if (message is not Terminated) base.OnReceive(message);
        else if (--_running == 0) Begin();
    }

    // The mark follows the last writes of the stopped actors.
    protected override void OnStep()
    {
        if (!_isMarked) Await(engine.MarkAsOldCopyAsync(), OnMarked);
        else if (engine.Figures.Keys > 0) Move(hintFor: null, after: null);
        else if (engine.HintCounts() is [var hints, ..]) Move(hints.Owner, after: null);
        else RestoreDeletes(after: null);
    }

    private void Begin()
    {
        engine.Watch(_ => { });
        var finding = $"the store of node {settings.Node.Id} is an old copy, which may hold keys that were deleted since";
        if (Left > 0 && engine.Disk is { UsedBytes: > 0 } disk && disk.FreeBytes - engine.Space.ReserveBytes < disk.UsedBytes)
        {
            Context.Parent.Tell(new StoreNotRenewed(
                $"{finding}, and its disk has no room to refill beside them. Nothing was deleted: enlarge the disk, "
                + $"or move {settings.Storage.Sqlite.DataDir} away and start the node empty"));
            return;
        }
        // Calls do not wait for a node whose join the callers have not heard of, and its empty store lacks nothing.
        _isMarked = Left == 0 && state.Ring.HasReceivedNothing(settings.Node.Id);
        if (Left > 0) Log.Warning("{0}: the node sets its {1} records aside, and then refills", finding, Left);
        Continue();
    }

    private void OnMarked()
    {
        _isMarked = true;
        Continue();
    }

    // Records that no page shows are damaged, and the store's own repair drops them.
    private void Move(NodeId? hintFor, StorageKey? after) => Await(_records.SetAsideAsync(hintFor, after), last =>
    {
        if (last is not null) Move(hintFor, last);
        else Continue(after is null ? Interval : TimeSpan.Zero);
    });

    private void RestoreDeletes(StorageKey? after) =>
        Await(_records.RestoreAsync(deletes, after, key => state.ModeOf(key, settings.Bucket)), last =>
        {
            if (last is not null) RestoreDeletes(last);
            else SaveState();
        });

    private void SaveState() =>
        Await(Task.WhenAll(SavedState.SaveAsync(engine, state), engine.SyncAsync()), () => Context.Parent.Tell(new StoreRenewed()));
}
