using System.Globalization;
using System.Text.Unicode;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Indexes;

/// <summary>An index by an application's function.</summary>
internal sealed class FunctionDefinition<T>(
    DynamoBucket<T> bucket, string name, Func<T, IEnumerable<IndexTerm>> terms, IndexOptions options)
    : IndexDefinition(bucket.Name, name, options.Version.ToString(CultureInfo.InvariantCulture), options.SweepInterval)
{
    public override string HowToBuild => "an instance must call RunAsync or CatchUpAsync";

    /// <summary>A record with the entry of a term was decoded already.</summary>
    public static IndexMatch<T> MatchOf(IndexedRecord record) => new(((Decoded)record).Typed);

    public override IndexedRecord Apply(IndexLayout layout, DynamoChange change)
    {
        if (change.IsGone || !Utf8.IsValid(change.Key.Bytes.Span)) return new(change, [], IsCertain: true);
        try
        {
            var record = new VersionedChange<T>(bucket, change);
            // A lookup must not hide a key because its siblings are unresolved.
            T[] values = record.Error is null ? [record.Value!] : bucket.Decoded(record.Key, change.Result);
            var entries = values.SelectMany(terms).Where(term => term.Text is not null)
                .Select(term => layout.EntryOf(change.Key, term.Text!, term.Sort)).Distinct();
            // A node whose clock is ahead may have shown the follower the siblings that remain after an expiry.
            var dependsOnClocks = record.Siblings > 1 && change.Result.Metadata.Any(value => value.Ttl is not null);
            return new Decoded(record, change, [.. entries], IsCertain: record.Error is null && !dependsOnClocks);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new(change, [layout.UnreadableEntryOf(change.Key)], IsCertain: false, e.Message);
        }
    }

    private sealed record Decoded(VersionedChange<T> Typed, DynamoChange Change, DynamoKey[] Entries, bool IsCertain)
        : IndexedRecord(Change, Entries, IsCertain);
}
