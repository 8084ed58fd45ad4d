using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>A store's free disk space, against the reserve that it keeps for deletes and compactions.</summary>
internal enum DiskRoom
{
    Enough,

    /// <summary>The operator is warned.</summary>
    Low,

    /// <summary>Clients' values are refused. Repairs are taken, because a handoff waits for equal replicas.</summary>
    Full,

    /// <summary>A quarter of the reserve is used. Repairs of values are refused too.</summary>
    DeletesOnly,

    /// <summary>Two thirds are used. Deletes of values that are smaller than a tombstone are refused too.</summary>
    Exhausted,
}

/// <summary>Decides which writes a store takes as its disk fills.</summary>
internal static class DiskRoomRules
{
    // A tombstone's entries in the indexes and the journal.
    private const int TombstoneBytes = 64;

    /// <summary>The size and free space of a file system that reports no size, such as ramfs.</summary>
    public const long UnlimitedBytes = 1L << 60;

    /// <summary>A file system without a size reports no free space either, but is not full.</summary>
    public static (long TotalBytes, long FreeBytes) SpaceOf(long totalBytes, long freeBytes) =>
        totalBytes == 0 ? (UnlimitedBytes, UnlimitedBytes) : (totalBytes, freeBytes);

    /// <summary>How far free space may move before a store must add up its files again to know its room.</summary>
    public static long Tolerance(long freeBytes, long reserveBytes, long storeBytes) =>
        Math.Max((freeBytes - reserveBytes - (storeBytes / 4)) / 8, reserveBytes / 64);

    /// <summary>A full store stays full until an eighth more than the reserve is free.</summary>
    public static DiskRoom Next(this DiskRoom room, long freeBytes, long reserveBytes, long storeBytes) =>
        freeBytes < reserveBytes / 3 ? DiskRoom.Exhausted
        : freeBytes < reserveBytes / 4 * 3 ? DiskRoom.DeletesOnly
        : freeBytes < reserveBytes + (room >= DiskRoom.Full ? reserveBytes / 8 : 0) ? DiskRoom.Full
        : freeBytes < reserveBytes + (storeBytes / 4) ? DiskRoom.Low
        : DiskRoom.Enough;

    public static bool Admits(this DiskRoom room, Mutation mutation, VersionSet before, VersionSet after)
    {
        if (room < DiskRoom.Full || after.IsEmpty || mutation.IsVote) return true;
        foreach (var sibling in after.Siblings)
        {
            if (!sibling.IsTombstone && !before.Has(sibling.Dot))
                return room == DiskRoom.Full && mutation.IsReplication;
        }
        return room < DiskRoom.Exhausted || before.IsDeleted || before.ValueBytes - after.ValueBytes >= TombstoneBytes;
    }
}
