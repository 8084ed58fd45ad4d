using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>A key's bytes in a part, which layers compare and copy without decoding them.</summary>
/// <param name="Content">The key's items, each with its length.</param>
/// <param name="IsRemoval">In a delta, an item without a set: the partition no longer has a record of the key.</param>
internal readonly record struct PartRecord(StorageKey Key, ReadOnlyMemory<byte> Content, bool IsRemoval)
{
    /// <param name="content">One item, with its length.</param>
    /// <exception cref="MalformedBytesException">The item has no key.</exception>
    public static PartRecord Of(ReadOnlyMemory<byte> content)
    {
        var item = new ByteReader(new ByteReader(content).Bytes());
        return new(StorageKey.FromEncoded(item.BytesInPlace()), content, item.AtEnd);
    }

    public static PartRecord RemovalOf(StorageKey key)
    {
        var (item, content) = (new ByteWriter(), new ByteWriter());
        item.Bytes(key.Encoded);
        content.Bytes(item.Written);
        return new(key, content.ToArray(), IsRemoval: true);
    }

    /// <exception cref="MalformedBytesException">An item is damaged.</exception>
    public List<BackupItem> Items()
    {
        var items = new List<BackupItem>(1);
        for (var from = new ByteReader(Content); !from.AtEnd;) items.Add(BackupItem.Read(from.Bytes()));
        return items;
    }
}
