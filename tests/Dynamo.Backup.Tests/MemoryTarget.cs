using System.Collections.Immutable;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests;

/// <summary>A backup target in memory. Its clock advances with each write, and it starts no thread.</summary>
internal sealed class MemoryTarget : IBackupTarget
{
    private ImmutableDictionary<(string Folder, string Name), Entry> _files =
        ImmutableDictionary<(string Folder, string Name), Entry>.Empty;

    // Starts at the present, or every part would be too old for a delta.
    private long _seconds = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    /// <summary>The state of files that are written from now on.</summary>
    public StoredFile NewFiles { get; set; } = new();

    /// <summary>Delays each read of a folder's file.</summary>
    public Func<string, Task> OnOpen { get; set; } = _ => Task.CompletedTask;

    /// <summary>Only empty files are stored past this size.</summary>
    public long Capacity { get; set; } = long.MaxValue;

    public long Bytes => _files.Values.Sum(file => (long)file.Content.Length);

    public byte[] Get(string folder, string name) => _files[(folder, name)].Content;

    /// <summary>An independent copy of the present state.</summary>
    public MemoryTarget Copy() => new() { _files = _files, _seconds = _seconds };

    public void Advance(TimeSpan time) => Interlocked.Add(ref _seconds, (long)time.TotalSeconds);

    public void Put(string folder, string name, byte[] content)
    {
        var entry = new Entry(content, DateTimeOffset.FromUnixTimeSeconds(Interlocked.Increment(ref _seconds)), NewFiles);
        ImmutableInterlocked.AddOrUpdate(ref _files, (folder, name), entry, (_, _) => entry);
    }

    /// <summary>Changes the state of all files of a folder, as a lifecycle rule does.</summary>
    public void Mark(string folder, StoredFile state) => _files = _files.SetItems(
        _files.Where(f => f.Key.Folder == folder).Select(f => KeyValuePair.Create(f.Key, f.Value with { State = state })));

    public Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyDictionary<string, DateTimeOffset>>(_files.Where(f => f.Key.Folder == folder)
            .ToImmutableSortedDictionary(f => f.Key.Name, f => f.Value.Written, StringComparer.Ordinal));

    public string NewFile() => Path.Combine(Path.GetTempPath(), TargetLayout.NewTempFile());

    public Task StoreAsync(string folder, string name, string file, CancellationToken cancellation)
    {
        var content = File.ReadAllBytes(file);
        if (Capacity < long.MaxValue && content.Length > 0 && Bytes + content.Length > Capacity)
            throw new BackupException("the target is full");
        Put(folder, name, content);
        File.Delete(file);
        return Task.CompletedTask;
    }

    public async Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation)
    {
        await OnOpen(folder);
        return _files.GetValueOrDefault((folder, name)) is { State.IsArchived: false } file
            ? new MemoryStream(file.Content) : throw new BackupException($"{folder}/{name} cannot be read");
    }

    public Task RemoveAsync(string folder, string name, CancellationToken cancellation)
    {
        ImmutableInterlocked.TryRemove(ref _files, (folder, name), out _);
        return Task.CompletedTask;
    }

    Task<StoredFile?> IBackupTarget.InspectAsync(string folder, string name, CancellationToken cancellation) =>
        Task.FromResult(_files.GetValueOrDefault((folder, name))?.State);

    Task<DateTimeOffset?> IBackupTarget.NewLockEndAsync(CancellationToken cancellation) => Task.FromResult(NewFiles.LockedUntil);

    public void Dispose()
    {
    }

    private sealed record Entry(byte[] Content, DateTimeOffset Written, StoredFile State);
}
