using Dynamo.Backup.Format;
using Dynamo.Core.Backup;

namespace Dynamo.Backup.Restore;

/// <summary>
/// Keeps the records of a restore's first pass in a temporary file, so that the second pass need not search the whole
/// backup or fetch its deltas again. Without room for them it gives up, and that only costs time.
/// </summary>
internal sealed class RecordSpool : IDisposable
{
    private const int ReportEvery = 1000;
    private readonly string _file = Path.Combine(Path.GetTempPath(), TargetLayout.NewTempFile());
    private PartWriter? _writer;
    private long _room;
    private string? _hash;

    public RecordSpool() => Try(() =>
    {
        // An object store's parts pass through the same folder.
        _room = new DriveInfo(Path.GetTempPath()).AvailableFreeSpace / 2;
        _writer = new PartWriter(_file);
    });

    public void Add(BackupItem item)
    {
        if (_writer?.Bytes > _room) Dispose();
        if (_writer is { } writer) Try(() => writer.Add(item.Key, item.Set));
    }

    /// <summary>Ends the first pass.</summary>
    /// <param name="progress">Receives the share that is read, up to 1, and its bytes.</param>
    /// <returns>Null: the records were not kept.</returns>
    public IAsyncEnumerable<BackupItem>? Complete(Action<double, long> progress)
    {
        Try(() => _hash = _writer?.Complete());
        _writer?.Dispose();
        return _hash is null ? null : ReadAsync(progress);
    }

    public void Dispose()
    {
        _writer?.Dispose();
        _writer = null;
        if (File.Exists(_file)) File.Delete(_file);
    }

    private async IAsyncEnumerable<BackupItem> ReadAsync(Action<double, long> progress)
    {
        await using var file = PrivateFile.OpenRead(_file);
        var (records, done, total) = (0L, 0L, (double)_writer!.Bytes);
        await foreach (var record in PartReader.RecordsAsync(file, _hash))
        {
            done += record.Content.Length;
            if (++records % ReportEvery == 0) progress(done / total, done);
            // The slices of one set, so no two are concurrent writes that a bucket would drop.
            yield return record.Items().Aggregate((all, slice) => all with { Set = all.Set.Merge(slice.Set) });
        }
    }

    private void Try(Action write)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            Dispose();
        }
    }
}
