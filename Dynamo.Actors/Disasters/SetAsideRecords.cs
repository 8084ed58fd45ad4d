using System.Collections.Immutable;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Disasters;

/// <summary>Moves records and hints to <see cref="RecordKey.SetAside"/>, and back. Each page is one transaction.</summary>
internal sealed class SetAsideRecords(IStorageEngine engine, DamagedRecords damaged)
{
    private const int PageRecords = 1000;

    /// <param name="hintFor">Null: the store's own records.</param>
    /// <returns>The page's last key; null: no readable record is left.</returns>
    public async Task<StorageKey?> SetAsideAsync(NodeId? hintFor, StorageKey? after)
    {
        var page = Page(hintFor, after);
        await engine.WriteAsync([.. Merges(page, RecordKey.SetAside, _ => ConflictMode.Siblings), .. Drops(page, hintFor)]);
        return LastOf(page);
    }

    /// <summary>Anti-entropy and handoff bring restored records to their other owners.</summary>
    /// <param name="mayRestore">The other records stay set aside.</param>
    public async Task<SetAsidePage> RunAsync(
        SetAsideOrder order, Func<StorageKey, ConflictMode> modeOf, Func<StorageKey, bool> mayRestore)
    {
        var (chosen, last) = Read(order.Bucket, order.After);
        if (order.Restores) chosen = chosen.RemoveAll(held => !mayRestore(held.Key));
        await (order.Restores ? RestoreAsync(chosen, modeOf) : engine.WriteAsync([.. Drops(chosen, RecordKey.SetAside)]));
        return new SetAsidePage(chosen.Length, last);
    }

    /// <inheritdoc cref="SetAsideAsync" path="/returns"/>
    public async Task<StorageKey?> RestoreAsync(RecentDeletes deletes, StorageKey? after, Func<StorageKey, ConflictMode> modeOf)
    {
        var page = Page(RecordKey.SetAside, after);
        await RestoreAsync([.. page.Where(held => deletes.Includes(held.Record.Versions))], modeOf);
        return LastOf(page);
    }

    /// <param name="bucket">Empty: all buckets.</param>
    /// <returns>
    /// The bucket's share of the next page of set-aside records, and the page's last key; null: none is left.
    /// </returns>
    public (ImmutableArray<StoredRecord> Records, StorageKey? Last) Read(string bucket, StorageKey? after)
    {
        var page = Page(RecordKey.SetAside, after);
        return ([.. page.Where(held => bucket == "" || held.Key.Bucket == bucket)], LastOf(page));
    }

    private static StorageKey? LastOf(IReadOnlyList<StoredRecord> page) => page is [.., var last] ? last.Key : null;

    private static IEnumerable<Mutation> Merges(IEnumerable<StoredRecord> page, NodeId? to, Func<StorageKey, ConflictMode> modeOf) =>
        page.Select(held => new MergeIn(new RecordKey(held.Key, to), held.Record.Versions, modeOf(held.Key)));

    private static IEnumerable<Mutation> Drops(IEnumerable<StoredRecord> page, NodeId? from) =>
        page.Select(held => new DropIf(new RecordKey(held.Key, from), held.Record.Versions));

    private Task RestoreAsync(ImmutableArray<StoredRecord> records, Func<StorageKey, ConflictMode> modeOf) =>
        engine.WriteAsync([.. Merges(records, null, modeOf), .. Drops(records, RecordKey.SetAside)]);

    private IReadOnlyList<StoredRecord> Page(NodeId? hintFor, StorageKey? after) => hintFor is { } owner
        ? damaged.ScanHints(engine, owner, after, PageRecords)
        : damaged.Scan(engine, KeyRange.All.First, KeyRange.All.Last, after, PageRecords);
}
