using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;

namespace Dynamo.Backup;

/// <summary>
/// The parts in a target. What is there already, of former backups or of one that was interrupted, is reused if it is
/// intact and no lifecycle rule affects it.
/// </summary>
internal sealed class PartStore
{
    private readonly IBackupTarget _target;

    private readonly bool _trustsFiles;

    // By hash; true once this run has written or accepted the file. A part that the listing omits is written again.
    private readonly ConcurrentDictionary<string, bool> _files;
    private readonly ConcurrentDictionary<string, bool> _archived = [];
    private readonly Dictionary<string, ManifestPart> _merged;
    private int _written;

    private PartStore(IBackupTarget target, IEnumerable<string> files, IEnumerable<ManifestPart> last, bool trustsFiles)
    {
        (_target, _trustsFiles) = (target, trustsFiles);
        _files = new ConcurrentDictionary<string, bool>(files.Select(name => KeyValuePair.Create(name, false)));
        _merged = last.Where(p => p.Sources.Count > 1 && _files.ContainsKey(p.Hash)).ToDictionary(p => NameOf(p.Sources));
    }

    /// <summary>How many parts were written.</summary>
    public int Written => _written;

    /// <summary>How many parts could not be reused because they were archived.</summary>
    public int Archived => _archived.Count;

    public static async Task<PartStore> OfAsync(IBackupTarget target, bool trustsFiles, CancellationToken cancellation)
    {
        var catalog = new BackupCatalog(target);
        var files = await target.ListAsync(BackupCatalog.Parts, cancellation);
        return new PartStore(target, files.Keys, await LastAsync(catalog, cancellation), trustsFiles);
    }

    /// <summary>The part that the target has of these copies of a partition; null: it has none.</summary>
    /// <param name="copies">The replicas' distinct copies, by hash.</param>
    public async Task<ManifestPart?> FindAsync(IReadOnlyList<PartDigest> copies, CancellationToken cancellation)
    {
        var part = copies is [var copy]
            ? new ManifestPart(copy.Partition, copy.Hash, copy.Records, copy.Bytes, [copy.Hash])
            : _merged.GetValueOrDefault(NameOf(copies.Select(c => c.Hash)));
        return part is not null && await IsIntactAsync(part.Hash, cancellation) ? part : null;
    }

    /// <param name="sources">See <see cref="ManifestPart"/>.</param>
    /// <param name="fill">Writes the records, in the order of the store.</param>
    public async Task<ManifestPart> SaveAsync(int partition, IReadOnlyList<string> sources, Func<PartWriter, Task> fill, CancellationToken cancellation)
    {
        var file = _target.NewFile();
        try
        {
            ManifestPart saved;
            using (var part = new PartWriter(file))
            {
                await fill(part);
                saved = new ManifestPart(partition, part.Complete(), part.Records, part.Bytes, sources);
            }
            if (await IsIntactAsync(saved.Hash, cancellation)) return saved;
            await _target.StoreAsync(BackupCatalog.Parts, saved.Hash, file, cancellation);
            _files[saved.Hash] = true;
            Interlocked.Increment(ref _written);
            return saved;
        }
        catch (IOException e)
        {
            throw new BackupException($"a part cannot be written: {e.Message}", e);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task<bool> IsIntactAsync(string hash, CancellationToken cancellation)
    {
        if (!_files.TryGetValue(hash, out var isVerified)) return false;
        if (isVerified) return true;
        try
        {
            var stored = await _target.InspectAsync(BackupCatalog.Parts, hash, cancellation);
            if (stored is { IsArchived: true }) _archived[hash] = true;
            // A reused part keeps its age, and would expire before the backup that names it.
            if (stored is not { IsArchived: false, Expires: null }) return false;
            if (_trustsFiles) return _files[hash] = true;
            await using var file = await _target.OpenAsync(BackupCatalog.Parts, hash, cancellation);
            return _files[hash] = await PartReader.WhyNotAsync(file, hash, cancellation) is null;
        }
        catch (Exception e) when (e is BackupException or IOException)
        {
            // An unreadable part is written again. If the whole target is failing, that write reports it.
            return false;
        }
    }

    // Only saves work: one that cannot be read is no obstacle to the next.
    private static async Task<IReadOnlyList<ManifestPart>> LastAsync(BackupCatalog catalog, CancellationToken cancellation)
    {
        try
        {
            return await catalog.NamesAsync(cancellation) is [.., var last] ? (await catalog.ReadAsync(last, cancellation)).Parts : [];
        }
        catch (BackupException)
        {
            return [];
        }
    }

    private static string NameOf(IEnumerable<string> sources) => string.Join(' ', sources);
}
