using Dynamo.Client.Proxy;
using Dynamo.Core.Membership;

namespace Dynamo.Client.Indexes;

/// <summary>Decides which entries a record has. The follower, lookups and sweeps all use this one rule.</summary>
internal abstract class IndexDefinition(string bucket, string name, string version, TimeSpan sweepInterval)
{
    public string Bucket => bucket;

    /// <summary>The client's site that has this index; null: its first one.</summary>
    public SiteConnection? Site { get; init; }

    /// <summary>False: a record has at most one entry for each term.</summary>
    public virtual bool MayHaveSortKeys => true;

    public TimeSpan SweepInterval => sweepInterval;

    /// <summary>What to do about an index whose build has not begun.</summary>
    public abstract string HowToBuild { get; }

    /// <summary>The version of a function, or the label of a generation.</summary>
    public string Version => version;

    public IndexLayout LayoutIn(string site) => new(site, bucket, name, version);

    public virtual bool IsRetiredIn(ClusterState state) => false;

    /// <summary>See <see cref="Core.Indexes.IndexGeneration.BuiltRegister"/>. An index by a function has none.</summary>
    public virtual Register BuiltIn(ClusterState state, string site) => Register.Unset;

    public abstract IndexedRecord Apply(IndexLayout layout, DynamoChange change);

    public override string ToString() => $"{bucket}/{name}";
}

/// <summary>One state of a record, with its entries.</summary>
/// <param name="Change">The state.</param>
/// <param name="Entries">The keys of the entries that match the state.</param>
/// <param name="IsCertain">Every instance would find the same entries, so the record's other entries may be deleted.</param>
/// <param name="Failure">Why the record cannot be indexed.</param>
internal record IndexedRecord(DynamoChange Change, DynamoKey[] Entries, bool IsCertain, string? Failure = null)
{
    public bool Matches(DynamoItem entry) => Array.IndexOf(Entries, entry.Key) >= 0;

    /// <summary>The record's entries under the term of another entry.</summary>
    public IEnumerable<DynamoKey> EntriesBeside(DynamoItem entry) => Entries.Where(own => AreOfOneTerm(own, entry.Key));

    public static bool AreOfOneTerm(DynamoKey entry, DynamoKey other) => entry == other || entry.Bytes.Span.SequenceEqual(other.Bytes.Span);

    public bool Disproves(DynamoItem entry) => IsCertain && !Matches(entry);
}
