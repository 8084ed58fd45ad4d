using Dynamo.Storage.Backend;
using static Dynamo.Storage.RocksDb.Native;

namespace Dynamo.Storage.RocksDb;

// A skip scan: one iterator serves many ranges, because creating an iterator costs more than a seek.
internal sealed unsafe partial class RocksDbBackend
{
    private const int StepsBeforeSeek = 3;

    // The iterator has no upper bound. It fails once a single move meets this many deleted rows.
    private const ulong MaxDeletedRows = 128;

    public int SkipScan(Table table, IEnumerable<(byte[] From, byte[] To)> ranges, RowVisitor visit)
    {
        var options = rocksdb_readoptions_create();
        rocksdb_readoptions_set_max_skippable_internal_keys(options, MaxDeletedRows);
        var row = rocksdb_create_iterator_cf(_db, options, _families[(int)table]);
        try
        {
            var done = 0;
            foreach (var (from, to) in ranges)
            {
                if (done == 0 || !TryStepTo(row, from)) rocksdb_iter_seek(row, from, from.Length);
                for (; IsBefore(row, to); rocksdb_iter_next(row))
                    if (!visit(KeyAt(row), ValueAt(row))) return done;
                if (HasFailed(row)) break;
                done++;
            }
            return done;
        }
        finally
        {
            rocksdb_iter_destroy(row);
            rocksdb_readoptions_destroy(options);
        }
    }

    /// <returns>False: the iterator is still before the key.</returns>
    private static bool TryStepTo(nint row, byte[] key)
    {
        for (var steps = 0; IsBefore(row, key); steps++)
        {
            if (steps == StepsBeforeSeek) return false;
            rocksdb_iter_next(row);
        }
        return true;
    }

    private static bool IsBefore(nint row, byte[] key) => rocksdb_iter_valid(row) != 0 && KeyAt(row).SequenceCompareTo(key) < 0;

    private static ReadOnlySpan<byte> KeyAt(nint row) => new(rocksdb_iter_key(row, out var length), (int)length);

    private static ReadOnlySpan<byte> ValueAt(nint row) => new(rocksdb_iter_value(row, out var length), (int)length);

    private static bool HasFailed(nint row)
    {
        if (rocksdb_iter_valid(row) != 0) return false;
        nint error = 0;
        rocksdb_iter_get_error(row, ref error);
        rocksdb_free(error);
        return error != 0;
    }
}
