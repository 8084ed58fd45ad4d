using System.Collections.Immutable;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>Reads one replica's page of a query. It examines at most <see cref="PageMerge.MaxKeys"/> items.</summary>
/// <param name="nowMs">The time by which values expire.</param>
internal sealed class ItemScan(ItemsRequest request, IStorageEngine engine, DamagedRecords damaged, long nowMs)
{
    private const int KeyOverhead = 24;
    private readonly ImmutableArray<ListedKey>.Builder _keys = ImmutableArray.CreateBuilder<ListedKey>();
    private readonly ImmutableArray<VersionSet?>.Builder _sets = ImmutableArray.CreateBuilder<VersionSet?>();
    private ByteBudget _room = new(ItemMerge.MaxBytes, PageMerge.MaxKeys);
    private int _liveLeft = Math.Clamp(request.Max, 1, PageMerge.MaxKeys);

    public ReplicaItems Run()
    {
        StorageKey? last = null;
        // One more name tells whether the page is the last. Only a run of dead items needs a second read of names.
        for (var count = _liveLeft + 1; ; count = PageMerge.MaxKeys + 1)
        {
            var rest = last is { } key ? request.Range.Past(key.SortKey) : request.Range;
            var names = engine.ListItems(request.Item, rest, count);
            foreach (var item in engine.Preloading(names, name => new(new RecordKey(name), IsDigestOnly: !request.WantsSets)))
            {
                if (_liveLeft == 0 || !TryAdd(item)) return PageTo(last);
                last = item;
            }
            if (names.Count < count) return PageTo(null);
        }
    }

    private ReplicaItems PageTo(StorageKey? last) =>
        new(new ReplicaPage(_keys.DrainToImmutable(), last, IsEnd: last is null), _sets.DrainToImmutable());

    // An unreadable record differs from every other copy, so a get decides.
    private bool TryAdd(StorageKey item)
    {
        var (listed, set) = Read(item) ?? (new ListedKey(item, KeyReport.Unreadable, IsLive: true), null);
        var bytes = set is null ? item.Encoded.Length + KeyOverhead : RecordSizes.Of(item, set);
        if (!_room.TryTake(bytes)) return false;
        if (listed.Digest == 0) return true;
        _keys.Add(listed);
        if (request.WantsSets) _sets.Add(bytes <= ItemMerge.MaxBytes ? set : null);
        if (listed.IsLive) _liveLeft--;
        return true;
    }

    private (ListedKey Listed, VersionSet? Set)? Read(StorageKey item)
    {
        if (!request.WantsSets && engine.Find(new RecordKey(item)) is { } cached)
            return (new(item, cached.Digest(item), !cached.Versions.IsGone(nowMs)), null);
        if (!request.WantsSets)
            return damaged.TrySummary(engine, item) is { } summary
                ? (new(item, summary.Digest, summary.IsLive(nowMs)), null)
                : null;
        if (damaged.TryRead(engine, new RecordKey(item)) is not { } record) return null;
        var isLive = !record.Versions.IsGone(nowMs);
        return (new(item, record.Digest(item), isLive), isLive ? record.Versions : null);
    }
}
