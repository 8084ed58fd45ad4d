using System.Collections.Immutable;
using Dynamo.Core.Buckets;

namespace Dynamo.Core.Membership;

/// <summary>Later values win over earlier ones.</summary>
internal enum LinkStatus : byte
{
    /// <summary>Linked while empty. It refuses reads until it has the data of its source.</summary>
    Seeding,
    Active,
    Unlinked,
}

/// <summary>A linked cluster.</summary>
/// <param name="Id">Above the ids of all clusters that were linked earlier, also under this name.</param>
/// <param name="Source">The data centre that linked this one.</param>
internal sealed record Datacenter(long Id, LinkStatus Status, string Source, Revised<NodeAddress> Contacts)
{
    // Above every version that a site gives its own contacts.
    private const long GivenUpVersion = 1L << 40;

    /// <summary>Unlinked by force. Recorded as a loss of the contacts.</summary>
    public bool IsGivenUp => Status == LinkStatus.Unlinked && Contacts.Version == GivenUpVersion;

    public Datacenter GivenUp() => this with { Status = LinkStatus.Unlinked, Contacts = new(GivenUpVersion, []) };

    /// <summary>Unlinked by its own operator, who thereby also acknowledges that it was given up.</summary>
    public Datacenter Retired() => this with { Status = LinkStatus.Unlinked, Contacts = new(GivenUpVersion + 1, []) };

    public Datacenter Merge(Datacenter other) => Id != other.Id ? (Id > other.Id ? this : other) : new(
        Id, Status > other.Status ? Status : other.Status,
        string.CompareOrdinal(Source, other.Source) > 0 ? Source : other.Source, Contacts.Merge(other.Contacts));
}

/// <summary>A list that is replaced as a whole: the higher version wins, then the greater text.</summary>
internal sealed record Revised<T>(long Version, ImmutableArray<T> Items)
{
    public Revised<T> Merge(Revised<T> other) => Version != other.Version ? (Version > other.Version ? this : other)
        : string.CompareOrdinal(string.Join(' ', Items), string.Join(' ', other.Items)) >= 0 ? this : other;
}

/// <summary>The options of a bucket that hold in all data centres. Quorums are local.</summary>
internal sealed record SharedOptions(long Version, ConflictMode Conflicts, long TtlMs)
{
    public BucketOptions Over(BucketOptions local) => local with { Conflicts = Conflicts, TtlMs = TtlMs };

    public bool IsLike(SharedOptions other) => (Conflicts, TtlMs) == (other.Conflicts, other.TtlMs);

    public override string ToString() =>
        $"conflicts = {ConflictWords.Of(Conflicts)}, ttl = {(TtlMs == 0 ? "never" : $"{TtlMs}ms")}";

    public SharedOptions Merge(SharedOptions other) =>
        (Version, Conflicts, TtlMs).CompareTo((other.Version, other.Conflicts, other.TtlMs)) >= 0 ? this : other;
}

/// <summary>
/// The state that linked clusters share (docs/decisions/datacenters.md): a CRDT that spreads by gossip within a cluster,
/// and by heartbeats between clusters. Data centres are named by their cluster names.
/// </summary>
internal sealed class LinkState(
    ImmutableSortedDictionary<string, Datacenter> datacenters, ImmutableSortedDictionary<string, SharedOptions> buckets,
    ImmutableSortedDictionary<string, Revised<string>> scopes)
{
    /// <summary>A site's own scope for its index entries has at least this version, which no operator's list reaches.</summary>
    public const long AutomaticVersion = 1L << 40;

    public static readonly LinkState Empty = new(None<Datacenter>(), None<SharedOptions>(), None<Revised<string>>());

    /// <summary>Unlinked data centres stay listed, so that they cannot return with their old data.</summary>
    public ImmutableSortedDictionary<string, Datacenter> Datacenters => datacenters;

    public ImmutableSortedDictionary<string, SharedOptions> Buckets => buckets;

    /// <summary>The data centres of each bucket that stays in some. An empty list means all.</summary>
    public ImmutableSortedDictionary<string, Revised<string>> Scopes => scopes;

    public bool IsEmpty => datacenters.IsEmpty && buckets.IsEmpty && scopes.IsEmpty;

    /// <summary>Two nodes exchange records only while their hashes are equal.</summary>
    public ulong Hash => field != 0 ? field : field = LinkStateCodec.HashOf(this);

    /// <summary>The lists that operators have set.</summary>
    public Dictionary<string, IReadOnlyList<string>> SitesByBucket() => scopes
        .Where(scope => !scope.Value.Items.IsEmpty && !IsAutomatic(scope.Key))
        .ToDictionary(scope => scope.Key, IReadOnlyList<string> (scope) => scope.Value.Items);

    /// <summary>See <see cref="AutomaticVersion"/>.</summary>
    public bool IsAutomatic(string bucket) => scopes.GetValueOrDefault(bucket)?.Version >= AutomaticVersion;

    public bool IsLinked(string name) => datacenters.GetValueOrDefault(name) is { Status: not LinkStatus.Unlinked };

    public bool IsSeeding(string name) => datacenters.GetValueOrDefault(name) is { Status: LinkStatus.Seeding };

    /// <summary>At least two data centres are linked.</summary>
    public bool HasPeers => datacenters.Keys.Where(IsLinked).Skip(1).Any();

    public IEnumerable<string> PeersOf(string self) =>
        IsLinked(self) ? datacenters.Keys.Where(name => name != self && IsLinked(name)) : [];

    /// <summary>The other data centres that get the writes of a bucket.</summary>
    public IEnumerable<string> PeersOf(string self, string bucket) => PeersOf(self).Where(peer => Shares(self, peer, bucket));

    public bool Holds(string name, string bucket) =>
        scopes.GetValueOrDefault(bucket) is not { Items: { IsEmpty: false } names } || names.Contains(name);

    /// <summary>Keys of the bucket in this site need an operator. Copies of another site's index entries do not.</summary>
    public bool Strands(string name, string bucket) => !Holds(name, bucket) && !IsAutomatic(bucket);

    public bool Shares(string one, string other, string bucket) => Holds(one, bucket) && Holds(other, bucket);

    /// <summary>One data centre seeds a new one, so that one copy crosses the WAN.</summary>
    public bool MayCompare(string self, string peer) =>
        !IsSeeding(peer) || datacenters[peer].Source == self || !IsLinked(datacenters[peer].Source);

    /// <summary>The first data centre that holds a bucket decides when its tombstones go.</summary>
    public bool Reaps(string self, string bucket) => PeersOf(self, bucket).All(peer => string.CompareOrdinal(self, peer) < 0);

    /// <summary>Changes whenever a recovery point between the two may no longer hold. The same at both ends.</summary>
    public ulong GenerationOf(string one, string other) =>
        new LinkState(Empty.Datacenters, Empty.Buckets, scopes).Hash + PairOf(one, other);

    /// <summary>Changes when one of the two is replaced by a new cluster of its name.</summary>
    public ulong PairOf(string one, string other) => (ulong)(datacenters[one].Id + datacenters[other].Id);

    /// <summary>Whether to merge a peer's state: not that of an unlinked peer, nor one meant for a predecessor.</summary>
    public bool Accepts(string self, string peer, LinkState theirs) =>
        datacenters.TryGetValue(self, out var own) && theirs.Datacenters.GetValueOrDefault(self)?.Id == own.Id
        && theirs.Datacenters.TryGetValue(peer, out var claimed)
        && (!datacenters.TryGetValue(peer, out var known) || known.Id < claimed.Id
            || (known.Id == claimed.Id && IsLinked(peer)));

    public LinkState With(string name, Datacenter entry) =>
        new(datacenters.SetItem(name, datacenters.GetValueOrDefault(name)?.Merge(entry) ?? entry), buckets, scopes);

    public LinkState With(string name, LinkStatus status) => With(name, datacenters[name] with { Status = status });

    public LinkState With(string bucket, SharedOptions entry) =>
        new(datacenters, buckets.SetItem(bucket, buckets.GetValueOrDefault(bucket)?.Merge(entry) ?? entry), scopes);

    public LinkState With(string bucket, Revised<string> scope) =>
        new(datacenters, buckets, scopes.SetItem(bucket, scopes.GetValueOrDefault(bucket)?.Merge(scope) ?? scope));

    /// <summary>Publishes a bucket's conflict mode and TTL, if they have changed.</summary>
    public LinkState Sharing(string bucket, BucketOptions options) =>
        buckets.GetValueOrDefault(bucket) is var known && known?.Over(options) == options ? this
            : With(bucket, new SharedOptions((known?.Version ?? 0) + 1, options.Conflicts, options.TtlMs));

    public LinkState Merge(LinkState other)
    {
        if (other.IsEmpty || other.Hash == Hash) return this;
        var merged = this;
        foreach (var (name, entry) in other.Datacenters) merged = merged.With(name, entry);
        foreach (var (name, entry) in other.Buckets) merged = merged.With(name, entry);
        foreach (var (name, entry) in other.Scopes) merged = merged.With(name, entry);
        return merged;
    }

    private static ImmutableSortedDictionary<string, T> None<T>() =>
        ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);
}
