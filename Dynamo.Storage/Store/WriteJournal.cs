using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>One row per commit, keyed by its byte position, so that a reader notices a missing row.</summary>
internal sealed class WriteJournal(IRowReader rows, GroupCommit writer, Func<Action<Transaction>, Task> exclusively)
    : IWriteJournal
{
    public bool IsOn { get => writer.IsJournaling; set => writer.IsJournaling = value; }

    public long Head => writer.State.JournalHead;

    /// <returns>The new head.</returns>
    public static long Append(RowBatch batch, long head, List<JournalEntry> entries)
    {
        foreach (var (key, dot) in entries)
        {
            batch.Values.Bytes(key.Key.Encoded);
            batch.Values.Text(key.HintFor?.Name ?? "");
            VersionCodec.Write(batch.Values, dot);
        }
        return head + batch[batch.Put(Table.Trees, RowKeys.Writes(head))].Length;
    }

    public JournalPage Read(long position, int entries)
    {
        var (page, head, hasHole) = (new List<JournalEntry>(), Head, false);
        rows.Scan(Table.Trees, RowKeys.Writes(Math.Min(position, head)), RowKeys.Writes(head), (row, value) =>
        {
            hasHole |= RowKeys.NumberIn(row) != position;
            position = RowKeys.NumberIn(row) + value.Length;
            for (var from = ByteReader.OfLent(value); !from.AtEnd;)
            {
                var (key, owner) = (StorageKey.FromEncoded(from.BytesInPlace()), from.Text());
                page.Add(new(new RecordKey(key, owner == "" ? null : new NodeId(owner)), VersionCodec.ReadDot(ref from)));
            }
            return page.Count < entries;
        });
        return page.Count > 0 ? new(page, position, hasHole) : new(page, head, HasHole: position != head);
    }

    public Task TrimAsync(long position) => position == 0 ? Task.CompletedTask
        : exclusively(open => open.Batch.DeleteRange(Table.Trees, RowKeys.Writes(0), RowKeys.Writes(position)));
}
