using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>The durable state of the hash trees: a checkpoint, and the digest changes of each later commit.</summary>
internal static class TreeJournal
{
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

    public static void Save(RowBatch batch, TreeCheckpoint checkpoint)
    {
        batch.Values.Count(checkpoint.Commit);
        batch.Values.Bytes(checkpoint.Trees.Span);
        batch.Put(Table.Trees, RowKeys.TreeCheckpoint);
        batch.DeleteRange(Table.Trees, RowKeys.Journal(0), RowKeys.Journal(checkpoint.Commit + 1));
    }

    public static TreeCheckpoint? Load(IRowReader rows)
    {
        if (rows.Get(Table.Trees, RowKeys.TreeCheckpoint) is not { } row) return null;
        var from = new ByteReader(row);
        return new TreeCheckpoint(from.Count(), from.Bytes());
    }
}
