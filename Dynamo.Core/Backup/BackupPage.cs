using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Backup;

/// <summary>Where the next page of a partition begins.</summary>
/// <param name="After">The last key that is done; null: none.</param>
/// <param name="Cut">The key of a record of which a part is done; null: none is.</param>
/// <param name="CutAt">The last dot that is done of it.</param>
internal readonly record struct BackupPlace(StorageKey? After, StorageKey? Cut = null, Dot? CutAt = null);

/// <summary>The next items of a partition, in the order of the store.</summary>
/// <param name="Content">The items one after another, as they are in the backup.</param>
/// <param name="Next">Null: these are the last.</param>
internal sealed record BackupPage(ReadOnlyMemory<byte> Content, int Records, BackupPlace? Next)
{
    private const int RecordsPerRead = 500;

    /// <param name="scan">The next records after a key, at most so many; none: the end.</param>
    /// <param name="maxBytes">Bound of the content; a larger item goes alone.</param>
    public static BackupPage From(BackupPlace place, int maxBytes, Func<StorageKey?, int, IReadOnlyList<StoredRecord>> scan)
    {
        var (to, item, scratch) = (new ByteWriter(maxBytes), new ByteWriter(), new ByteWriter());
        var (records, at) = (0, place);
        while (true)
        {
            var read = scan(at.After, RecordsPerRead);
            if (read.Count == 0) return new BackupPage(to.ToArray(), records, null);
            foreach (var (key, record) in read)
            {
                var committed = record.Versions.Committed();
                if (committed.IsEmpty)
                {
                    at = new BackupPlace(key);
                    continue;
                }
                var (slice, last) = SetSlices.After(committed, at.Cut == key ? at.CutAt : null, BackupItem.SliceBytes);
                item.Clear();
                new BackupItem(key, slice).Write(item, scratch);
                if (to.Length > 0 && to.Length + item.Length > maxBytes) return new BackupPage(to.ToArray(), records, at);
                to.Append(item.Written);
                if (last is not null) return new BackupPage(to.ToArray(), records, at with { Cut = key, CutAt = last });
                records++;
                at = new BackupPlace(key);
            }
        }
    }

    /// <summary>The items of the page.</summary>
    /// <exception cref="MalformedBytesException">The content is damaged.</exception>
    public IReadOnlyList<BackupItem> Items()
    {
        var items = new List<BackupItem>();
        var from = new ByteReader(Content);
        while (!from.AtEnd) items.Add(BackupItem.Read(from.Bytes()));
        return items;
    }
}
