using System.Buffers.Binary;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// The last commit that wrote a record in each slice of the ring, since the store was opened. The hash trees cannot
/// tell this, because burying an expired value keeps the digest. One thread marks; any thread may read.
/// </summary>
internal sealed class ChangeMarks
{
    private readonly long[] _commits = new long[RowKeys.SliceOf(KeyRange.All.Last) + 1];

    /// <summary>Call before the batch is written, so that no reader sees a change without its mark.</summary>
    public void Mark(RowBatch batch)
    {
        foreach (var (operation, table, key, value) in batch.Edits)
        {
            if (table != Table.Records) continue;
            Mark(TokenIn(key), TokenIn(operation == RowOperation.DeleteRange ? batch[value] : key), batch.Commit);
        }
    }

    public void Mark(Token first, Token last, long commit) => Slices(first, last).Fill(commit);

    public bool HasChangedSince(long commit, Token first, Token last) =>
        Slices(first, last).ContainsAnyExceptInRange(0, commit);

    private static Token TokenIn(ReadOnlySpan<byte> row) => new(BinaryPrimitives.ReadUInt64BigEndian(row));

    private Span<long> Slices(Token first, Token last) =>
        _commits.AsSpan(RowKeys.SliceOf(first)..(RowKeys.SliceOf(last) + 1));
}
