using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>Measures free disk space against the store's reserve, on the writer. Any thread may read the result.</summary>
internal sealed class SpaceMonitor(DataFolder folder, StoreOptions options)
{
    private const long MinReserveBytes = 4 << 20;

    // A minute of health checks.
    private const int MaxChecksWithoutMeasure = 120;

    private volatile DiskSpace _space = DiskSpace.Unlimited;
    private long _bytesUntilMeasure;
    private long _measuredFreeBytes;
    private long _toleranceBytes;
    private int _checksLeft;

    public DiskSpace Space => _space;

    /// <summary>A fast writer can use up a small reserve between two health checks.</summary>
    public void NoteWrite(IBackend backend, int bytes)
    {
        if ((_bytesUntilMeasure -= bytes) < 0) Measure(backend);
    }

    /// <summary>Measures only if free space has moved, because measuring stats every file while commits wait.</summary>
    public void Check(IBackend backend)
    {
        if (--_checksLeft < 0 || Math.Abs(folder.FreeBytes - _measuredFreeBytes) > _toleranceBytes) Measure(backend);
    }

    public void Measure(IBackend backend)
    {
        var (workBytes, temporaryBytes) = backend.WorkSpace;
        (_measuredFreeBytes, _checksLeft) = (folder.FreeBytes, MaxChecksWithoutMeasure);
        var (used, free) = (Math.Max(0, folder.Bytes - temporaryBytes), _measuredFreeBytes + temporaryBytes);
        // No compaction writes more than the store holds. The twentieth is for tombstones.
        var reserve = options.ReserveBytes ?? (Math.Min(workBytes, used + MinReserveBytes) + (used / 20));
        var (before, room) = (_space.Room, _space.Room.Next(free, reserve, used));
        var figures = $"{folder.Path} has {free >> 20} MiB free, and keeps {reserve >> 20} MiB for deletes and "
            + "compactions (dynamo.storage.reserve)";
        _space = new DiskSpace(room, reserve, room switch
        {
            DiskRoom.Enough => null,
            DiskRoom.Low => $"the disk is nearly full: {figures}",
            _ => $"the disk is full: {figures}. No space is left for new values"
                + (room == DiskRoom.Exhausted ? " or for deleting small ones" : "")
                + ": delete data and run `dynamo admin compact`, or add a node",
        })
        { SpareBytes = free - reserve };
        _toleranceBytes = DiskRoomRules.Tolerance(free, reserve, used);
        _bytesUntilMeasure = Math.Max((free - reserve) / 8, Math.Max(reserve, MinReserveBytes) / 32);
        if (room >= DiskRoom.Full && before < DiskRoom.Full) options.Log(_space.Reason!);
        if (room < DiskRoom.Full && before >= DiskRoom.Full) options.Log("the disk has room for new values again");
    }
}
