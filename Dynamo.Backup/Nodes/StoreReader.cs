using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Timing;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Reads one node's store for a backup. Every failure is a <see cref="NodeLostException"/>.</summary>
/// <param name="backup">The id of the backup's snapshots.</param>
/// <param name="timeout">Of each answer.</param>
internal sealed class StoreReader(NodeQuestions nodes, Member node, ulong backup, TimeSpan timeout, CancellationToken cancellation)
{
    private const int Attempts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public NodeId Node => node.Id;

    /// <summary>The nodes for which this one keeps hints.</summary>
    public async Task<IReadOnlyList<NodeId>> HintOwnersAsync() => [.. (await AskAsync<HintsHeld>(NodePaths.Hints, HintsRequest.Instance)).Hints.Select(h => h.Owner)];

    /// <summary>The hints for one node as they are now: none is missed that is there from the first page to the last.</summary>
    public async IAsyncEnumerable<BackupItem> HintsAsync(NodeId owner)
    {
        await foreach (var page in PagesAsync(at => new HintRecordsRequest(owner, at)))
            foreach (var item in page.Items()) yield return item;
    }

    /// <inheritdoc cref="HoldReaping"/>
    public Task<ReapingHeld> HoldReapingAsync(bool isRenewal) =>
        AskAsync<ReapingHeld>(NodePaths.Snapshots, new HoldReaping(backup, isRenewal));

    /// <summary>Shows the node that its hold is still needed.</summary>
    public void KeepHold() => nodes.Tell(node, NodePaths.Snapshots, new HoldReaping(backup, IsRenewal: true));

    /// <summary>Fixes what the store holds now.</summary>
    public Task<SnapshotState> TakeSnapshotAsync(int partitions) =>
        AskAsync<SnapshotState>(NodePaths.Snapshots, new TakeSnapshot(backup, partitions));

    /// <summary>Waits until the snapshot can be read.</summary>
    /// <param name="progress">Receives the share that is done, up to 1.</param>
    public async Task<SnapshotState> ReadyAsync(Action<double> progress)
    {
        while (true)
        {
            var state = await AskAsync<SnapshotState>(NodePaths.Snapshots, new SnapshotQuery(backup));
            progress(state.Progress);
            if (state.Progress >= 1) return state;
            await nodes.Pause(Pause, cancellation);
        }
    }

    /// <summary>The node's account of its finished snapshot.</summary>
    public async Task<ReplicaCoverage> CoverageAsync() =>
        (await AskAsync<SnapshotCoverage>(NodePaths.Snapshots, new CoverageQuery(backup))).Coverage;

    /// <returns>Null: the node did not respond.</returns>
    public Task<Client.Admin.NodeStatus?> TryStatusAsync() =>
        NodeQuestions.MaybeAsync(() => nodes.StatusOfAsync(MemberInfo.Of(node), timeout, cancellation));

    public IAsyncEnumerable<BackupPage> PartitionAsync(int partition) => PagesAsync(at => new SnapshotRecordsRequest(backup, partition, at));

    /// <inheritdoc cref="LogKeys"/>
    public Task<KeysLogged> LogKeysAsync() => AskAsync<KeysLogged>(NodePaths.Snapshots, new LogKeys(backup | 1));

    /// <inheritdoc cref="TakePoint"/>
    public Task<SnapshotCoverage> TakePointAsync(LogPlace since) =>
        AskAsync<SnapshotCoverage>(NodePaths.Snapshots, new TakePoint(backup, since));

    /// <summary>The keys that the store has logged for its point.</summary>
    public async Task<List<StorageKey>> ChangedKeysAsync()
    {
        List<StorageKey> all = [];
        while (await AskAsync<ChangedKeys>(NodePaths.Snapshots, new ChangedKeysRequest(backup, all.Count)) is { Keys: [_, ..] keys })
            all.AddRange(keys);
        return all;
    }

    /// <summary>The records that the snapshot of its point has of some keys.</summary>
    /// <param name="keys">In the order of the store, and few enough for one message.</param>
    public IAsyncEnumerable<BackupItem> PointRecordsAsync(ImmutableArray<StorageKey> keys) =>
        PagesAsync(at => new PointRecordsRequest(backup, keys, at)).SelectMany(page => page.Items());

    /// <summary>Shows the node that its snapshot is still needed.</summary>
    public void KeepSnapshot() => nodes.Tell(node, NodePaths.Snapshots, new SnapshotQuery(backup));

    /// <summary>Does not wait for the node.</summary>
    public void DropSnapshot() => nodes.Tell(node, NodePaths.Snapshots, new DropSnapshot(backup));

    // The next page is on its way while this one is used.
    private async IAsyncEnumerable<BackupPage> PagesAsync(Func<BackupPlace, IWireMessage> request)
    {
        var next = AskAsync<RecordsPage>(NodePaths.Snapshots, request(default));
        while (true)
        {
            var page = (await next).Page;
            if (page.Next is { } place) next = AskAsync<RecordsPage>(NodePaths.Snapshots, request(place));
            yield return page;
            if (page.Next is null) break;
        }
    }

    // All of these questions may be asked again.
    private async Task<T> AskAsync<T>(string actor, IWireMessage request)
        where T : class, IWireMessage
    {
        var answer = await RetryAsync(() => nodes.AskAsync<IWireMessage>(node, actor, request, timeout, cancellation));
        return answer as T ?? throw new NodeLostException(node.Id, ((AdminRefused)answer).Reason);
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await new Retry(nodes.Clock, cancellation) { MaxAttempts = Attempts }.RunAsync(ask);
        }
        catch (DynamoException e) when (e.IsTransient)
        {
            throw new NodeLostException(node.Id, e.Message);
        }
    }
}
