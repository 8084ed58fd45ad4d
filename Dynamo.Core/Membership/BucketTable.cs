using System.Collections.Immutable;
using Dynamo.Core.Buckets;

namespace Dynamo.Core.Membership;

/// <summary>The records of all buckets, by name. Immutable; its views are computed on first use.</summary>
internal sealed class BucketTable(ImmutableSortedDictionary<string, BucketState> records)
{
    /// <summary>Buckets that may have one kind of setting. The settings travel to every client in one message.</summary>
    public const int MaxBuckets = 10_000;

    // Ordinal: a node inside a user's program has that program's culture, and must still agree with the others.
    public static readonly BucketTable Empty = new(ImmutableSortedDictionary.Create<string, BucketState>(StringComparer.Ordinal));

    private BucketTable? _placementShare, _changesShare;

    public ImmutableSortedDictionary<string, BucketState> Records => records;

    public ImmutableSortedDictionary<string, BucketEntry> Entries => field ??= ViewOf(bucket => bucket.Entry);

    public ImmutableSortedDictionary<string, BucketMove> LastMoves => field ??= ViewOf(bucket => bucket.Move);

    /// <summary>Every bucket whose feed was ever turned on or off.</summary>
    public (string Bucket, FeedSetting Feed)[] Feeds => field ??=
        [.. records.Where(record => record.Value.Feed != default).Select(record => (record.Key, record.Value.Feed))];

    public NamedRegister[] Registers => field ??=
        [.. records.SelectMany(
            record => record.Value.Registers.ByName, (of, entry) => new NamedRegister(of.Key, entry.Key, entry.Value))];

    /// <summary>The buckets that are linearizable, or whose option is being switched.</summary>
    public IReadOnlyDictionary<string, Linearizability> Linearizable => field ??= (
        from named in Registers
        where named.Name == LinearizableBuckets.Register
        let value = LinearizableBuckets.Parse(named.Register)
        where value != Linearizability.Off
        select (named.Bucket, value)).ToDictionary(StringComparer.Ordinal);

    public BucketState this[string name] => records.TryGetValue(name, out var record) ? record : BucketState.None;

    /// <summary>Enforces <see cref="MaxBuckets"/>.</summary>
    /// <param name="holders">The buckets that have or had the setting.</param>
    /// <returns>Null: the bucket may have the setting.</returns>
    public static string? WhyFull(string bucket, IEnumerable<string> holders, string setting) =>
        holders.Contains(bucket) || holders.Count() < MaxBuckets ? null
            : $"bucket {bucket}: the limit of {MaxBuckets} buckets with {setting} is reached";

    /// <summary>Replaces a record, without a merge.</summary>
    public BucketTable Set(string name, BucketState record) =>
        record == this[name] ? this : new(record == BucketState.None ? records.Remove(name) : records.SetItem(name, record));

    public BucketTable With(string name, BucketState record) => Set(name, this[name].Merge(record));

    public BucketTable Merge(BucketTable other) =>
        records.IsEmpty ? other : other.Records.Aggregate(this, (table, record) => table.With(record.Key, record.Value));

    public BucketTable Map(Func<string, BucketState, BucketState> change) =>
        records.Aggregate(this, (table, record) => table.Set(record.Key, change(record.Key, record.Value)));

    /// <summary>The registers that gossip hashes in a group, which follows from where the codecs put them.</summary>
    public BucketTable ShareOf(DigestGroup group) => group switch
    {
        DigestGroup.Buckets => _placementShare ??= Map((_, bucket) => new(bucket.Entry, Move: bucket.Move)),
        DigestGroup.Changes => _changesShare ??= Map((_, bucket) => bucket with { Entry = null, Move = null }),
        _ => Empty,
    };

    private ImmutableSortedDictionary<string, T> ViewOf<T>(Func<BucketState, T?> register)
        where T : class =>
        records.Where(record => register(record.Value) is not null)
            .ToImmutableSortedDictionary(record => record.Key, record => register(record.Value)!, StringComparer.Ordinal);
}
