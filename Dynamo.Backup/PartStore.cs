using System.Collections.Concurrent;
using System.Collections.Immutable;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Wire;

namespace Dynamo.Backup;

/// <summary>
/// The parts in a target. What is there already, of former backups or of one that was interrupted, is reused if it is
/// intact, no lifecycle rule affects it, and enough of its Object Lock remains.
/// </summary>
internal sealed class PartStore
{
    private readonly IBackupTarget _target;

    private readonly bool _trustsFiles;

    // By hash; true once this run has written or accepted the file. A part that the listing omits is written again.
    private readonly ConcurrentDictionary<string, bool> _files;
    private readonly ConcurrentDictionary<string, bool> _archived = [];
    private readonly ILookup<int, PartChain> _last;
    private int _written;

    private PartStore(IBackupTarget target, IEnumerable<string> files, IEnumerable<PartChain> last, bool trustsFiles)
    {
        (_target, _trustsFiles) = (target, trustsFiles);
        _files = new ConcurrentDictionary<string, bool>(files.Select(name => KeyValuePair.Create(name, false)));
        _last = last.Where(chain => chain.Top.Sources.Count > 0).ToLookup(chain => chain.Top.Partition);
    }

    /// <summary>How many parts were written.</summary>
    public int Written => _written;

    /// <summary>How many parts could not be reused because they were archived.</summary>
    public int Archived => _archived.Count;

    private IReadOnlySet<string> IndexBuckets { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>When each part that the target had before this run was written, by hash.</summary>
    private IReadOnlyDictionary<string, DateTimeOffset> WrittenAt { get; init; } =
        ImmutableDictionary<string, DateTimeOffset>.Empty;

    /// <summary>A reused part must be locked until then. Null: the target does not lock new files.</summary>
    private DateTimeOffset? MinLockEnd { get; init; }

    /// <param name="cluster">The cluster whose newest backup the new one builds on.</param>
    /// <param name="indexBuckets">See <see cref="LiveCount"/>; null: none.</param>
    public static async Task<PartStore> OfAsync(
        IBackupTarget target, bool trustsFiles, CancellationToken cancellation, string cluster = "",
        IReadOnlySet<string>? indexBuckets = null)
    {
        var files = await target.ListAsync(BackupCatalog.Parts, cancellation);
        var last = PartChain.Of(await LastAsync(new BackupCatalog(target), cluster, cancellation));
        var lockEnd = files.Count == 0 ? null : await target.NewLockEndAsync(cancellation);
        return new PartStore(target, files.Keys, last, trustsFiles)
        {
            IndexBuckets = indexBuckets ?? ImmutableHashSet<string>.Empty,
            WrittenAt = files,
            // Half the retention period. No earlier part has all of it left, so more would soon mean only full backups.
            MinLockEnd = lockEnd - ((lockEnd - TimeProvider.System.GetUtcNow()) / 2),
        };
    }

    /// <summary>The parts that the target has of these copies of a partition; null: it has none.</summary>
    /// <param name="copies">The replicas' distinct copies, by hash.</param>
    public async Task<PartChain?> FindAsync(IReadOnlyList<PartDigest> copies, CancellationToken cancellation)
    {
        string[] sources = [.. copies.Select(copy => copy.Hash)];
        var chains = _last[copies[0].Partition]
            .Where(chain => sources is [var only] ? chain.Content.Hash == only : chain.Top.Sources.SequenceEqual(sources));
        if (copies is [var (partition, hash, records, bytes)])
            chains = chains.Prepend(new PartChain(new ManifestPart(partition, hash, records, bytes, sources)));
        foreach (var chain in chains.DistinctBy(chain => chain.Top.Hash))
        {
            if (chain.Layers.Length > 1 && !AllowsDeltas(chain)) continue;
            if (!await AllAsync(chain, layer => IsIntactAsync(layer, cancellation))) continue;
            var live = LastCountOf(chain) ?? await TryCountAsync(chain, cancellation);
            if (live is not null) return chain.From(sources, live);
        }
        return null;
    }

    /// <summary>Saves a whole part, or a delta over the previous backup's parts of the partition.</summary>
    /// <param name="sources">See <see cref="ManifestPart"/>. Hints have none, and are always saved whole.</param>
    /// <param name="fill">Writes the records, in the order of the store.</param>
    public Task<PartChain> SaveAsync(
        int partition, IReadOnlyList<string> sources, Func<PartWriter, Task> fill, CancellationToken cancellation) =>
        _target.WithNewFileAsync("a part", async file =>
        {
            var live = sources.Count > 0 ? new LiveCount(IndexBuckets) : null;
            var whole = await WriteAsync(file, partition, fill, live);
            if (await IsIntactAsync(whole.Hash, cancellation)) return new PartChain(whole).From(sources, live?.Records);
            if (sources.Count > 0 && _last[partition].FirstOrDefault() is { } last
                && await TrySaveDeltaAsync(last, whole, file, cancellation) is { } chain)
                return chain.From(sources, live?.Records);
            await StoreAsync(whole, file, cancellation);
            return new PartChain(whole).From(sources, live?.Records);
        });

    private static async Task<ManifestPart> WriteAsync(string file, int partition, Func<PartWriter, Task> fill, LiveCount? live)
    {
        using var part = new PartWriter(file, live);
        await fill(part);
        return new ManifestPart(partition, part.Complete(), part.Records, part.Bytes, []);
    }

    private static async Task<bool> AllAsync(PartChain chain, Func<string, Task<bool>> holds) =>
        (await Task.WhenAll(chain.Layers.Select(layer => holds(layer.Hash)))).All(isTrue => isTrue);

    // Only saves work: a backup that cannot be read is no obstacle to the next.
    private static async Task<IReadOnlyList<ManifestPart>> LastAsync(
        BackupCatalog catalog, string cluster, CancellationToken cancellation)
    {
        try
        {
            return (await catalog.NewestAsync(backup => backup.Cluster == cluster, cancellation))?.Backup.Parts ?? [];
        }
        catch (BackupException)
        {
            return [];
        }
    }

    private bool AllowsDeltas(PartChain chain) =>
        WrittenAt.TryGetValue(chain.Layers[0].Hash, out var written)
        && Layering.AllowsDeltas(chain.Top.Partition, TimeProvider.System.GetUtcNow() - written);

    /// <returns>Null: the previous backup has no count for this content.</returns>
    private long? LastCountOf(PartChain chain) =>
        _last[chain.Top.Partition].FirstOrDefault(last => last.Content.Hash == chain.Content.Hash)?.Top.LiveRecords;

    /// <returns>Null: the chain cannot be read, so this backup does not reuse its parts.</returns>
    private async Task<long?> TryCountAsync(PartChain chain, CancellationToken cancellation)
    {
        var live = new LiveCount(IndexBuckets);
        try
        {
            await using var reader = new ChainReader(_target, chain, cancellation);
            await foreach (var record in reader.RecordsAsync().WithCancellation(cancellation))
                record.Items().ForEach(live.Add);
            return live.Records;
        }
        catch (Exception e) when (e is MalformedBytesException or BackupException or IOException)
        {
            foreach (var layer in chain.Layers) _files.TryRemove(layer.Hash, out _);
            return null;
        }
    }

    /// <returns>Null: the earlier parts are unusable, or a new base is due.</returns>
    private async Task<PartChain?> TrySaveDeltaAsync(
        PartChain last, ManifestPart whole, string wholeFile, CancellationToken cancellation)
    {
        if (!AllowsDeltas(last)) return null;
        var beneath = new PartChain(last.Layers[..Layering.Kept(whole.Partition, [.. last.Layers.Select(layer => layer.Bytes)])]);
        if (!PaysOff(delta: 0) || !await AllAsync(beneath, layer => IsReusableAsync(layer, cancellation))) return null;
        return await _target.WithNewFileAsync<PartChain?>("a part", async file =>
        {
            ManifestPart delta;
            try
            {
                delta = await WriteAsync(file, whole.Partition, AddChangesAsync, live: null);
            }
            catch (Exception e) when (e is MalformedBytesException or BackupException or IOException)
            {
                // If the whole target is failing, the write of the new base reports it.
                return null;
            }
            if (delta.Records == 0) return beneath;
            if (!PaysOff(delta.Bytes)) return null;
            if (!await IsIntactAsync(delta.Hash, cancellation)) await StoreAsync(delta, file, cancellation);
            return new PartChain(
                [.. beneath.From([], liveRecords: null).Layers, delta with { Result = new(whole.Hash, whole.Records, whole.Bytes) }]);
        });

        bool PaysOff(long delta) => Layering.PaysOff(whole.Partition, beneath.Layers.Sum(l => l.Bytes), delta, whole.Bytes);

        // Reading the earlier parts to their ends verifies them.
        async Task AddChangesAsync(PartWriter delta)
        {
            await using var now = PrivateFile.OpenRead(wholeFile);
            await using var before = new ChainReader(_target, beneath, cancellation);
            var changes = Deltas.Between(before.RecordsAsync(), PartReader.RecordsAsync(now, whole.Hash, cancellation));
            await foreach (var record in changes.WithCancellation(cancellation)) delta.Add(record);
        }
    }

    private async Task StoreAsync(ManifestPart part, string file, CancellationToken cancellation)
    {
        await _target.StoreAsync(BackupCatalog.Parts, part.Hash, file, cancellation);
        _files[part.Hash] = true;
        Interlocked.Increment(ref _written);
    }

    private async Task<bool> IsIntactAsync(string hash, CancellationToken cancellation) =>
        _files.GetValueOrDefault(hash) || (await IsReusableAsync(hash, cancellation) && await OrFalseAsync(async () =>
        {
            if (_trustsFiles) return _files[hash] = true;
            await using var file = await _target.OpenAsync(BackupCatalog.Parts, hash, cancellation);
            return _files[hash] = await PartReader.WhyNotAsync(file, hash, cancellation) is null;
        }));

    private async Task<bool> IsReusableAsync(string hash, CancellationToken cancellation) =>
        _files.ContainsKey(hash) && await OrFalseAsync(async () =>
        {
            var stored = await _target.InspectAsync(BackupCatalog.Parts, hash, cancellation);
            if (stored is { IsArchived: true } or { IsTemporaryCopy: true }) _archived[hash] = true;
            // A reused part keeps its age, and would expire before the backup that names it.
            return stored is { IsArchived: false, IsTemporaryCopy: false, Expires: null }
                && (MinLockEnd is null || stored.LockedUntil >= MinLockEnd);
        });

    // An unreadable part is written again. If the whole target is failing, that write reports it.
    private static async Task<bool> OrFalseAsync(Func<Task<bool>> test)
    {
        try
        {
            return await test();
        }
        catch (Exception e) when (e is BackupException or IOException)
        {
            return false;
        }
    }
}
