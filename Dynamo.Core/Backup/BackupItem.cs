using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Backup;

/// <summary>A key with its set, or with a slice of a set that is too large for one message (<see cref="SetSlices"/>): slices of one key follow each other.</summary>
internal readonly record struct BackupItem(StorageKey Key, VersionSet Set)
{
    /// <summary>Bound of one item by <see cref="VersionSet.Bytes"/>; a larger sibling is an item of its own. Part of the format: equal sets make equal bytes.</summary>
    public const int SliceBytes = 4 << 20;

    /// <summary>Writes the item's length, its key and its set.</summary>
    /// <param name="scratch">Is overwritten.</param>
    public void Write(ByteWriter to, ByteWriter scratch)
    {
        scratch.Clear();
        scratch.Bytes(Key.Encoded);
        VersionCodec.Write(scratch, Set);
        to.Bytes(scratch.Written);
    }

    /// <param name="bytes">Of one item, without its length.</param>
    /// <exception cref="MalformedBytesException">They are not an item.</exception>
    public static BackupItem Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var item = new BackupItem(StorageKey.FromEncoded(from.BytesInPlace()), VersionCodec.ReadVersionSet(ref from));
        from.End();
        return item;
    }
}
