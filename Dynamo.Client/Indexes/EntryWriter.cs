using Dynamo.Core.Versioning;

namespace Dynamo.Client.Indexes;

/// <summary>Writes the entries of a follower's events, and counts those that may have left dead entries. Thread-safe.</summary>
internal sealed class EntryWriter(IndexDefinition definition, IndexHost host)
{
    // More changes than any index has entries.
    private const long Countless = 1L << 40;

    private readonly RecentEntries _recent = new(host);
    private long _changes;
    private long _untracked;

    public long Changes => Volatile.Read(ref _changes);

    /// <summary>The changes that may have left dead entries, because the record's former state was not remembered.</summary>
    public long Untracked => Volatile.Read(ref _untracked);

    /// <summary>The follower was behind by more than the feed's retention, so a sweep is due.</summary>
    public void NoteMissedDeletes() => Interlocked.Add(ref _untracked, Countless);

    /// <summary>
    /// A blind put saves the read of an overwrite. It is as safe, but adds a sibling to an entry that exists. So it is only for
    /// the records that no follower has indexed: in a build, and at their first version.
    /// </summary>
    /// <param name="store">Of this page.</param>
    /// <param name="changes">The page's events.</param>
    /// <param name="isBuild">The index is incomplete.</param>
    /// <param name="mayRepeat">This or another follower may have written the page before.</param>
    /// <returns>The entries that the records have lost.</returns>
    public async Task<List<DynamoKey>> WriteAsync(IndexStore store, IReadOnlyList<DynamoChange> changes, bool isBuild, bool mayRepeat)
    {
        IndexedRecord[] records = [.. changes.Select(change => definition.Apply(store.Layout, change))];
        var areNew = records.ToLookup(record => !mayRepeat && !_recent.Has(record) && (isBuild || IsFirstVersion(record)));
        await store.AddAsync(EntriesOf(areNew[false]), isBuild ? [] : EntriesOf(areNew[true])).ConfigureAwait(false);
        if (isBuild) await store.BuildAsync(EntriesOf(areNew[true])).ConfigureAwait(false);
        Interlocked.Add(ref _changes, records.Length);
        var lost = new List<DynamoKey>();
        foreach (var record in records)
        {
            if (record.Failure is { } reason) host.CannotRead(record.Change.Key, reason);
            if (_recent.Replace(record) is { } entries) lost.AddRange(entries);
            else if (!isBuild && (record.Change.IsGone || !IsFirstVersion(record))) Interlocked.Increment(ref _untracked);
        }
        return lost;
    }

    private static bool IsFirstVersion(IndexedRecord record) =>
        ContextToken.Peek(record.Change.Result.Context.Token) is { Vector: [{ Count: 1 }], Cloud.IsEmpty: true };

    private static IEnumerable<(DynamoKey, DynamoKey)> EntriesOf(IEnumerable<IndexedRecord> records) =>
        records.SelectMany(record => record.Entries, (record, entry) => (entry, record.Change.Key));
}
