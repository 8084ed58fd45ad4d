using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>The result of a read from the back end, on its way to the record cache.</summary>
/// <param name="Version">
/// <see cref="RecordCache.VersionOf"/> before the read. The writer updates cached records, so caching one that a commit
/// has overtaken would lose that commit's write.
/// </param>
internal readonly record struct CacheFill(RecordCache Cache, StorageKey Key, int Version, CachedDigest Digest, byte[]? Row)
{
    public static (Record Record, CacheFill Fill) ReadRecord(IRowReader rows, RecordCache cache, StorageKey key)
    {
        var version = cache.VersionOf(key);
        var row = rows.GetRow(Table.Records, new RecordKey(key));
        var record = RecordRows.Decode(key, new ByteReader(row));
        return (record, new CacheFill(cache, key, version, SummaryRow.Of(key, record, commit: 0).Cached, row));
    }

    public static (SummaryRow Summary, CacheFill Fill) ReadSummary(IRowReader rows, RecordCache cache, StorageKey key)
    {
        var version = cache.VersionOf(key);
        var summary = rows.GetSummary(key);
        return (summary, new CacheFill(cache, key, version, summary.Cached, Row: null));
    }

    public void Apply(CacheCause cause) => Cache.Fill(Key, Version, Digest, Row, cause);
}
