using System.Collections.Immutable;
using System.Security.Cryptography;
using Dynamo.Actors.Storage;
using Dynamo.Core.Backup;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Backup;

/// <summary>A snapshot on its way: each changed partition is hashed, in steps of a few milliseconds.</summary>
/// <param name="partitions">Any ring with the partitions that are asked for.</param>
/// <param name="pageBytes">Bound of a page's content.</param>
internal sealed class Snapshot(
    ulong id, StoreId store, IStoreSnapshot records, HashRing partitions, DamagedRecords damaged,
    ReplicaCoverage coverage, int pageBytes, KnownParts known) : IDisposable
{
    private const int StepBytes = 2 << 20;

    // What a page costs beside its bytes.
    private const int PageBytes = 8 << 10;
    private readonly ImmutableArray<PartDigest>.Builder _parts = ImmutableArray.CreateBuilder<PartDigest>();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private int _partition;
    private BackupPlace _place;
    private long _records;
    private long _bytes;
    private bool _hasPartItems;
    private bool _hasItems;

    public ulong Id => id;

    public int PartitionCount => partitions.PartitionCount;

    /// <summary>Final once <see cref="IsComplete"/>: hashing adds the incomplete partitions.</summary>
    public ReplicaCoverage Coverage { get; private set; } = coverage;

    public bool IsComplete => _partition == partitions.PartitionCount;

    public SnapshotState State => new(
        store, (double)_partition / partitions.PartitionCount, IsComplete ? _parts.ToImmutable() : [], damaged.Count)
    {
        HasItems = _hasItems,
    };

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public void Step()
    {
        for (var room = StepBytes; room > 0 && !IsComplete;) room -= PageBytes + HashPage();
    }

    public BackupPage Page(int partition, BackupPlace at) =>
        BackupPage.From(at, pageBytes, (after, max) => damaged.Readable(from => Scan(partition, from, max), after));

    public void Dispose()
    {
        _hash.Dispose();
        records.Dispose();
    }

    private IReadOnlyList<StoredRecord> Scan(int partition, StorageKey? after, int max)
    {
        var (first, last) = partitions.Tokens(partition);
        if (!Completeness.Counts(records.Gaps, first, last)) MarkIncomplete(partition);
        try
        {
            var page = records.Scan(first, last, after, max);
            _hasPartItems |= page.Any(stored => stored.Key.IsItem);
            return page;
        }
        catch (StoreException)
        {
            known.Forget((first, last));
            MarkIncomplete(partition);
            throw;
        }
    }

    private void MarkIncomplete(int partition) => Coverage = Coverage with { Incomplete = Coverage.Incomplete.Add(partition) };

    /// <returns>The length of the page.</returns>
    private int HashPage()
    {
        var range = partitions.Tokens(_partition);
        if (_bytes == 0 && known.Find(range, records) is { } unchanged)
        {
            Complete(unchanged);
            return 0;
        }
        var page = Page(_partition, _place);
        _hash.AppendData(page.Content.Span);
        (_records, _bytes) = (_records + page.Records, _bytes + page.Content.Length);
        if (page.Next is { } next)
        {
            _place = next;
            return page.Content.Length;
        }
        var digest = new PartDigest(_partition, Convert.ToHexStringLower(_hash.GetHashAndReset()), _records, _bytes);
        var part = new HashedPart(digest, _hasPartItems);
        if (!Coverage.Incomplete.Contains(_partition)) known.Add(range, records, part);
        Complete(part);
        return page.Content.Length;
    }

    private void Complete(HashedPart part)
    {
        if (part.Digest.Bytes > 0) _parts.Add(part.Digest);
        (_hasItems, _hasPartItems) = (_hasItems || part.HasItems, false);
        (_partition, _place, _records, _bytes) = (_partition + 1, default, 0, 0);
    }
}
