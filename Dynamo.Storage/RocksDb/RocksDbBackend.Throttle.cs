using System.Diagnostics;
using Dynamo.Storage.Backend;
using static Dynamo.Storage.RocksDb.Native;

namespace Dynamo.Storage.RocksDb;

// Delays the writer while flushes or compactions are behind (docs/decisions/storage.md).
internal sealed partial class RocksDbBackend
{
    private const int ThrottleChecksPerBuffer = 512;
    private static readonly TimeSpan ThrottleStep = TimeSpan.FromMilliseconds(5);

    private readonly WriteThrottle[] _throttles;
    private readonly long _openedAt = Stopwatch.GetTimestamp();
    private long _bytesUntilThrottle;
    private volatile bool _isThrottled;

    private WriteThrottle ThrottleOf(Table table) => new(TimeSpan.FromSeconds(
        _memory.CompactionRate > 0 ? (double)RocksDbOptions.MemtableBytes(table, _memory) / _memory.CompactionRate : 0));

    private void WriteThrottled(int bytes, ref nint error)
    {
        Throttle(bytes);
        var began = Stopwatch.GetTimestamp();
        rocksdb_write(_db, _writeOptions, _batch, ref error);
        var duration = Stopwatch.GetElapsedTime(began);
        if (duration <= WriteThrottle.HarmlessStall) return;
        foreach (var throttle in _throttles) throttle.NoteStall(duration);
    }

    private void Throttle(int bytes)
    {
        if ((_bytesUntilThrottle -= bytes) > 0) return;
        _bytesUntilThrottle = _memory.WriteBufferBytes / ThrottleChecksPerBuffer;
#pragma warning disable RS0030 // The writer has a thread of its own, on which RocksDB would stall too.
        while (_isThrottled = _backgroundError is null && Tables.Count(MustWait) > 0) Thread.Sleep(ThrottleStep);
#pragma warning restore RS0030
    }

    private bool MustWait(Table table)
    {
        var family = _families[(int)table];
        return _throttles[(int)table].MustWait(
            (double)Property(family, "cur-size-active-mem-table") / RocksDbOptions.MemtableBytes(table, _memory),
            isFlushing: Property(family, "num-immutable-mem-table") > 0,
            _mode == CompactionMode.Automatic ? Backlog(family) : 0,
            Stopwatch.GetElapsedTime(_openedAt));
    }
}
