using System.Collections.Immutable;
using System.Security.Cryptography;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>
/// Takes the points of one backup (docs/decisions/backups.md#points). A node that a stored point lacks is never read again,
/// because the keys that it had logged are in no point. Thread-safe.
/// </summary>
/// <param name="places">Those of the backup's snapshots in the stores' logs.</param>
/// <param name="timeout">How long to wait for each answer.</param>
internal sealed class PointRun(
    NodeQuestions nodes, ClusterTracker tracker, IBackupTarget target, Dictionary<NodeId, LogPlace> places, TimeSpan interval,
    TimeSpan timeout, CancellationToken cancellation) : IDisposable
{
    private static readonly TimeSpan AnnounceEvery = TimeSpan.FromMinutes(1);

    private readonly SavedRun _run = new(RandomNumberGenerator.GetHexString(32, lowercase: true), (long)interval.TotalMilliseconds);
    private Dictionary<NodeId, LogPlace> _places = places;
    private Task _turn = Task.CompletedTask;
    private string? _previous;
    private long _changes;
    private TimeSpan _storedAt = nodes.Now;
    private TimeSpan? _announcedAt;
    private volatile string? _whyEnded;

    // All hints of the last point.
    private TempPart? _hints;

    /// <summary>The name of the run's backup. Null: it is not complete, so the points do not count yet.</summary>
    public string? Backup { get; set; }

    public long Points { get; private set; }

    /// <summary>No further point can be stored.</summary>
    public bool HasEnded => _whyEnded is not null;

    /// <summary>The nodes that the last point has read.</summary>
    public IReadOnlyCollection<NodeId> Nodes => _places.Keys;

    /// <summary>After a failure that does not end the run, the next point has this one's keys too.</summary>
    /// <returns>Why no point was stored. Null: one was.</returns>
    public Task<string?> TryTakeAsync() => TryTakeAsync(only: null);

    /// <summary>
    /// Call when the backup has read its partitions. Earlier points may have counted a node that it has lost since. They hold all
    /// the same if a further point succeeds without that node.
    /// </summary>
    /// <param name="whole">The nodes that the backup has read whole.</param>
    /// <returns>Null: the points must not count.</returns>
    public async Task<SavedRun?> ConfirmAsync(IEnumerable<NodeId> whole) => await TryTakeAsync([.. whole]) is null ? _run : null;

    /// <summary>A running point ends first, and later ones fail.</summary>
    public void Dispose() => _ = InTurnAsync(() =>
    {
        _hints?.Dispose();
        (_hints, _whyEnded) = (null, "another run has replaced this one");
        return Task.CompletedTask;
    });

    private static async Task<TempPart> HintsOfAsync(ClusterStores stores)
    {
        TempPart? hints = null;
        await stores.WithoutLostAsync(async () => hints = await TempPart.WriteAsync(async writer =>
        {
            await foreach (var (key, set) in await stores.HintsAsync()) writer.Add(key, set);
        }));
        return hints!;
    }

    // A key that no snapshot has is removed, so that a value does not outlive its reaped tombstone.
    private static async Task<TempPart> ChangesOfAsync(ClusterStores stores)
    {
        var changed = await stores.AskAllAsync(store => store.ChangedKeysAsync());
        StorageKey[] keys = [.. changed.SelectMany(ofNode => ofNode).Distinct()];
        Array.Sort(keys, StorageKey.Compare);
        TempPart? delta = null;
        await stores.WithoutLostAsync(async () => delta = await TempPart.WriteAsync(async writer =>
        {
            for (var next = 0; next < keys.Length;)
            {
                var room = PointCodec.KeyRoom;
                ImmutableArray<StorageKey> asked = [.. keys.Skip(next).TakeWhile(key => room.TryTake(key.Encoded.Length))];
                var end = next + asked.Length;
                await foreach (var (key, set) in stores.Merged([.. stores.Left.Select(store => store.PointRecordsAsync(asked))]))
                {
                    while (keys[next++] is var absent && absent != key) writer.Add(PartRecord.RemovalOf(absent));
                    writer.Add(key, set);
                }
                while (next < end) writer.Add(PartRecord.RemovalOf(keys[next++]));
            }
        }));
        return delta!;
    }

    private static void RequireCoverage(ClusterStores stores)
    {
        if (Shortfall.CauseOf(stores) is { } cause) throw new BackupException(cause.TrimEnd('.'));
    }

    private async Task<string?> TryTakeAsync(NodeId[]? only)
    {
        try
        {
            await InTurnAsync(() => TakeAsync([.. _places.Keys.Where(node => only?.Contains(node) != false)]));
            return null;
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            return e.Message;
        }
    }

    private async Task InTurnAsync(Func<Task> work)
    {
        var done = new TaskCompletionSource();
        await Interlocked.Exchange(ref _turn, done.Task);
        try
        {
            await work();
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task TakeAsync(NodeId[] readable)
    {
        var startedAt = nodes.Now;
        // So gaps lie only between runs, where a list of the backups shows them.
        if (startedAt - _storedAt > _run.MaxDistance) _whyEnded ??= "the last point is too old to be continued";
        if (_whyEnded is { } reason) throw new BackupException(reason);
        var cluster = await tracker.CurrentAsync();
        var settings = new ClusterSettings(cluster, await nodes.SiteAsync(tracker.Contact, timeout, cancellation));
        if (settings.WhyIncomplete is { } lack) throw new BackupException(lack);
        using var stores = new ClusterStores(nodes, cluster, timeout, cancellation, readable);
        RequireCoverage(stores);
        await stores.HoldReapingAsync();
        var hints = await HintsOfAsync(stores);
        try
        {
            var nextPlaces = await stores.LogKeysAsync();
            var span = await stores.TakePointsAsync(_places);
            stores.RequireNoNewcomer(await tracker.CurrentAsync());
            using var changes = await ChangesOfAsync(stores);
            RequireCoverage(stores);
            using var hintChanges = await TempPart.WriteAsync(
                Deltas.Between(_hints?.RecordsAsync() ?? AsyncEnumerable.Empty<PartRecord>(), hints.RecordsAsync()));
            var manifest = settings.ToManifest(Manifest.DeltasForm, span!.Began) with
            {
                Missing = [.. stores.Lost.Keys.Order().Select(node => node.Name)],
                Span = span,
                Run = _run,
                Point = new(Points + 1, _previous ?? _run.Id, _changes + changes.Content.Records + hintChanges.Content.Records),
            };
            await StoreAsync(manifest, changes, hintChanges);
            (Points, _changes, _storedAt) = (Points + 1, manifest.Point.Changes, startedAt);
            _places = nextPlaces.Where(place => !stores.IsLost(place.Key)).ToDictionary();
            (_hints, hints) = (hints, _hints);
        }
        finally
        {
            hints?.Dispose();
        }
        await AnnounceAsync(stores, startedAt);
    }

    private async Task StoreAsync(Manifest manifest, TempPart changes, TempPart hintChanges)
    {
        try
        {
            _previous = await PointFile.WriteAsync(target, manifest, changes, hintChanges, cancellation);
        }
        catch (BackupException e)
        {
            // The file may still arrive, and would then replace another point with its number.
            _whyEnded = e.Message;
            throw;
        }
    }

    private async Task AnnounceAsync(ClusterStores stores, TimeSpan startedAt)
    {
        if (Backup is not { } backup || startedAt - _announcedAt < AnnounceEvery) return;
        if (!await new BackupCatalog(target).HasAsync(backup, cancellation))
            throw new BackupException(_whyEnded = $"the backup {backup} was removed or renamed");
        if (await stores.TryAnnounceAsync(new LastPoint((long)(nodes.Now - startedAt).TotalMilliseconds))) _announcedAt = startedAt;
    }
}
