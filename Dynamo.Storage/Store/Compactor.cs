using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Runs full compactions and collections of blob files, one at a time. A back end compacts as it is written to, but
/// deletes, and the pointers to large records, are small writes: they would leave the former values on disk for long.
/// </summary>
internal sealed class Compactor(IBackend backend, GroupCommit writer, Action<string> log)
{
    private const long MinFreedBytes = 32 << 20;

    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private long _requests;

    // The value of FreedBytes, which only grows, when the last compaction began.
    private long _attempted = writer.State.CompactedBytes;

    // The value of ReplacedBytes, which only grows, when the last finished compaction of all records began.
    private long _found = writer.State.FoundBytes;

    /// <summary>See <see cref="DiskStats.GarbageBytes"/>. As of the last <see cref="CompactIfDue"/>.</summary>
    public long GarbageBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private long SpareBytes => backend.Space.SpareBytes;

    /// <summary>Counts reads and writes, to which compactions yield. Any thread may call.</summary>
    public void NoteRequests(int count) => Interlocked.Add(ref _requests, count);

    /// <summary>Paces all compactions by the requests since the last call.</summary>
    public void Pace(TimeSpan sinceLast) =>
        backend.PaceCompactions(Interlocked.Exchange(ref _requests, 0) / sinceLast.TotalSeconds);

    /// <summary>Compacts once deletes have freed half of the live size: a freed byte costs two rewritten.</summary>
    public void CompactIfDue()
    {
        var state = writer.State;
        var live = state.Figures.Bytes + state.Figures.HintBytes;
        // On a full disk, any space is worth the work.
        var threshold = backend.Space.Room >= DiskRoom.Full ? 1 + (live / 50) : Math.Max(MinFreedBytes, live / 2);
        lock (_lock)
        {
            _attempted = Math.Min(_attempted, state.FreedBytes);
            _found = Math.Min(_found, state.ReplacedBytes);
            if (writer.Failure is not null) return;
            var garbage = backend.CheckGarbage(state.ReplacedBytes - _found, SpareBytes);
            GarbageBytes = garbage.Bytes;
            if (!_running.IsCompleted) return;
            if (state.FreedBytes - _attempted >= threshold) _ = CompactAsync(() => backend.Compact(SpareBytes));
            else if (garbage.Step != GarbageStep.None)
                _ = RunInTurnAsync(() => backend.CollectGarbage(garbage.Step, SpareBytes));
        }
    }

    /// <summary>Compacts after the running compaction, if there is one, and removes every byte of the deleted values.</summary>
    /// <exception cref="StoreException">Such bytes may remain; the message says why.</exception>
    public async Task ScrubAsync()
    {
        string? reason = null;
        await CompactAsync(() => reason = backend.Scrub(SpareBytes)).ConfigureAwait(false);
        if (reason is null) return;
        log($"the compaction may have left deleted values in the files: {reason}");
        throw new StoreException($"deleted values may remain in the files: {reason}");
    }

    private Task CompactAsync(Action compact) => RunInTurnAsync(() =>
    {
        long freed;
        lock (_lock) freed = _attempted = writer.State.FreedBytes;
        compact();
        writer.Queue.Add(new CommitJob([]) { Exclusive = transaction => transaction.State.CompactedBytes = freed });
    });

    private Task RunInTurnAsync(Action compact)
    {
        lock (_lock)
        {
            return _running = _running.ContinueWith(
                _ => Run(compact), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private void Run(Action compact)
    {
        var replaced = writer.State.ReplacedBytes;
        try
        {
            compact();
            lock (_lock) _found = replaced;
            writer.Queue.Add(new CommitJob([]) { Exclusive = transaction => transaction.State.FoundBytes = replaced });
        }
        catch (StoreException e)
        {
            log($"a compaction did not finish: {e.Message}");
            throw;
        }
    }
}
