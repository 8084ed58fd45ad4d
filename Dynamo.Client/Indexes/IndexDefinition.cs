using System.Text.Unicode;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Indexes;

/// <summary>Decides which entries a record has. The follower, lookups and sweeps all use this one rule.</summary>
internal sealed record IndexDefinition<T>(
    DynamoBucket<T> Bucket, string Name, Func<T, IEnumerable<IndexTerm>> Terms, IndexOptions Options)
{
    public IndexedRecord<T> Apply(IndexLayout layout, DynamoChange change)
    {
        var record = new VersionedChange<T>(Bucket, change);
        if (change.IsGone || !Utf8.IsValid(change.Key.Bytes.Span)) return new(record, [], IsCertain: true);
        try
        {
            // A lookup must not hide a key because its siblings are unresolved.
            T[] values = record.Error is null ? [record.Value!] : Bucket.Decoded(record.Key, change.Result);
            var entries = values.SelectMany(Terms).Where(term => term.Text is not null)
                .Select(term => layout.EntryOf(change.Key, term.Text!, term.Sort)).Distinct();
            // A node whose clock is ahead may have shown the follower the siblings that remain after an expiry.
            var dependsOnClocks = record.Siblings > 1 && change.Result.Metadata.Any(value => value.Ttl is not null);
            return new(record, [.. entries], IsCertain: record.Error is null && !dependsOnClocks);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new(record, [], IsCertain: false, e);
        }
    }

    public override string ToString() => $"{Bucket.Name}/{Name}";
}

/// <summary>One state of a record, with its entries.</summary>
/// <param name="Record">The decoded state.</param>
/// <param name="Entries">The keys of the entries that match the state.</param>
/// <param name="IsCertain">Every instance would find the same entries, so the record's other entries may be deleted.</param>
/// <param name="Failure">Why the record cannot be indexed.</param>
/// <typeparam name="T">The type of the value.</typeparam>
internal sealed record IndexedRecord<T>(VersionedChange<T> Record, DynamoKey[] Entries, bool IsCertain, Exception? Failure = null)
{
    public bool Matches(DynamoItem entry) => Array.IndexOf(Entries, entry.Key) >= 0;

    public bool Disproves(DynamoItem entry) => IsCertain && !Matches(entry);
}
