using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>The durable state of the hash trees: a checkpoint, and the digest changes of each later commit.</summary>
internal static class TreeJournal
{
    // A checkpoint takes 10 MB per layer. As one row, the commit, the flush and each compaction would buffer all of it.
    private const int PartBytes = 1 << 20;

    public static void Append(RowBatch batch, Committed commit)
    {
        if (commit.Changes.IsEmpty) return;
        foreach (var change in commit.Changes)
        {
            batch.Values.Fixed64(change.Token.Value);
            batch.Values.Fixed64(change.Digests);
            batch.Values.Varint(change.Bucket);
        }
        batch.Put(Table.Trees, RowKeys.Journal(commit.Number));
    }

    /// <inheritdoc cref="IStorageEngine.ReplayCommits"/>
    public static void Replay(IRowReader rows, long after, long upTo, Action<Committed> apply) =>
        rows.Scan(Table.Trees, RowKeys.Journal(after + 1), RowKeys.Journal(upTo + 1), (key, value) =>
        {
            var changes = ImmutableArray.CreateBuilder<RecordChange>();
            for (var from = ByteReader.OfLent(value); !from.AtEnd;)
                changes.Add(new RecordChange(new Token(from.Fixed64()), from.Fixed64(), from.Varint()));
            apply(new Committed(RowKeys.NumberIn(key), changes.DrainToImmutable()));
            return true;
        });

    /// <summary>Commits the parts one by one, and last the head row, which replaces the former checkpoint.</summary>
    public static Task SaveAsync(TreeCheckpoint checkpoint, Func<Action<Transaction>, Task> commit)
    {
        var (trees, parts, firstCommit) = (checkpoint.Trees, new List<Task>(), default(long?));
        for (var at = PartBytes; at < trees.Length; at += PartBytes)
        {
            var part = trees[at..Math.Min(trees.Length, at + PartBytes)];
            parts.Add(commit(open =>
            {
                firstCommit ??= open.State.Commits;
                open.Batch.Values.Append(part.Span);
                open.Batch.Put(Table.Trees, RowKeys.CheckpointPart(open.State.Commits));
            }));
        }
        return commit(open =>
        {
            if (parts.Find(part => part.IsFaulted) is { } failed) throw failed.Exception!.GetBaseException();
            var batch = open.Batch;
            batch.Values.Count(checkpoint.Commit);
            batch.Values.Bytes(trees.Span[..Math.Min(trees.Length, PartBytes)]);
            batch.Values.Count(trees.Length);
            batch.Put(Table.Trees, RowKeys.TreeCheckpoint);
            batch.DeleteRange(
                Table.Trees, RowKeys.CheckpointPart(0), RowKeys.CheckpointPart(firstCommit ?? open.State.Commits));
            batch.DeleteRange(Table.Trees, RowKeys.Journal(0), RowKeys.Journal(checkpoint.Commit + 1));
        });
    }

    public static TreeCheckpoint? Load(IRowReader rows)
    {
        if (rows.Get(Table.Trees, RowKeys.TreeCheckpoint) is not { } row) return null;
        var from = new ByteReader(row);
        var head = new TreeCheckpoint(from.Count(), from.Bytes());
        // 0.5.0 writes one row, without the total length.
        var (filled, length) = (head.Trees.Length, from.AtEnd ? 0 : from.Int());
        if (length <= filled) return head;
        var trees = new byte[length];
        head.Trees.CopyTo(trees);
        // Parts beyond the length are those of an interrupted checkpoint.
        rows.Scan(Table.Trees, RowKeys.CheckpointPart(0), RowKeys.CheckpointPart(long.MaxValue), (_, part) =>
            part.TryCopyTo(trees.AsSpan(filled)) && (filled += part.Length) < length);
        return filled == length ? head with { Trees = trees } : throw new MalformedBytesException("a part is missing");
    }
}
