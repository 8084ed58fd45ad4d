using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>A bucket's options with the number of times they were set. The higher number wins; of equal numbers, the greater options.</summary>
public sealed record BucketEntry(long Version, BucketOptions Options)
{
    public static BucketEntry Later(BucketEntry a, BucketEntry b)
    {
        if (a.Version != b.Version) return a.Version > b.Version ? a : b;
        // Two states that are merged nearly always agree, and text is slow to make.
        return a.Options == b.Options || string.CompareOrdinal(a.Options.ToString(), b.Options.ToString()) >= 0 ? a : b;
    }
}

/// <summary>
/// The state that nodes agree on by gossip (section 4.8): members, ring, buckets and staged changes. <see cref="Merge"/> is commutative, associative
/// and idempotent, so rounds in any order end in one state. Reachability is not in it: that is each node's own opinion.
/// </summary>
public sealed record ClusterState(
    ImmutableSortedDictionary<NodeId, Member> Members, RingVersion Ring, ImmutableSortedDictionary<string, BucketEntry> Buckets,
    ImmutableSortedDictionary<NodeId, StagedChange> Changes)
{
    private static readonly ImmutableSortedDictionary<string, BucketMove> NoMoves =
        ImmutableSortedDictionary.Create<string, BucketMove>(StringComparer.Ordinal);

    private static readonly ImmutableSortedDictionary<string, StaleChoice> NoStaleChoices =
        ImmutableSortedDictionary.Create<string, StaleChoice>(StringComparer.Ordinal);

    private static readonly ImmutableSortedDictionary<string, FeedSetting> NoFeeds =
        ImmutableSortedDictionary.Create<string, FeedSetting>(StringComparer.Ordinal);

    // Buckets are in ordinal order: a node inside a user's program has that program's culture, and must still agree with the others.
    public static readonly ClusterState Empty = new(
        ImmutableSortedDictionary<NodeId, Member>.Empty, RingVersion.None, ImmutableSortedDictionary.Create<string, BucketEntry>(StringComparer.Ordinal),
        ImmutableSortedDictionary<NodeId, StagedChange>.Empty);

    public ClusterHeader Header { get; init; }

    /// <summary>Every member reads the formats of this level (docs/decisions/compatibility.md).</summary>
    public FeatureLevel Level => Header.Level ?? FeatureLevel.V050;

    /// <summary>The last move of each bucket whose N has changed. Empty in a client.</summary>
    internal ImmutableSortedDictionary<string, BucketMove> Moves { get; init; } = NoMoves;

    /// <summary>The state is from a client's directory, so a bucket that <see cref="Moves"/> lacks may be moving.</summary>
    internal bool LacksMoves { get; init; }

    internal ImmutableSortedDictionary<string, StaleChoice> StaleChoices { get; init; } = NoStaleChoices;

    /// <summary>Every bucket that has or had a feed.</summary>
    internal ImmutableSortedDictionary<string, FeedSetting> FeedSettings { get; init; } = NoFeeds;

    /// <summary>Empty in a client.</summary>
    internal LinkState Links { get; init; } = LinkState.Empty;

    /// <summary>Empty in a client, and below feature level 0.7.0.</summary>
    internal SiteState Site { get; init; } = SiteState.Empty;

    /// <summary>Empty in a client, and below feature level 0.8.0.</summary>
    internal TaggedEntries Entries { get; init; } = TaggedEntries.Empty;

    internal IEnumerable<KeyValuePair<string, BucketMove>> OpenMoves => Moves.Where(move => move.Value.IsOpen);

    /// <summary>The nodes that are up or leaving by the ring, also those whose entry has not arrived.</summary>
    internal IEnumerable<NodeId> RingMembers => Ring.Standings.Keys.Where(node => !IsGone(node));

    /// <summary>The members that have not left and were not removed, by name.</summary>
    public IEnumerable<Member> Present => Members.Values.Where(m => !m.IsGone);

    /// <summary>The present members that may hold records or hints. A node that was never staged has got no write.</summary>
    public IEnumerable<Member> Holders => Present.Where(m =>
        m.Status != MemberStatus.Joining || Changes.Any(change => change.Key == m.Id || change.Value.By == m.Id));

    /// <summary>The node has left or was removed. True also of a founder that never came and was removed.</summary>
    public bool IsGone(NodeId node) =>
        Members.TryGetValue(node, out var member) ? member.IsGone : Ring.Standings.GetValueOrDefault(node) is MemberStatus.Left or MemberStatus.Removed;

    /// <summary>The node has a place in the ring and is otherwise unknown: a founder that has not come yet.</summary>
    public bool IsUnmetOwner(NodeId node) => !Members.ContainsKey(node) && Ring.Standings.GetValueOrDefault(node) == MemberStatus.Up;

    /// <inheritdoc cref="IsUnmetOwner"/>
    public IEnumerable<NodeId> UnmetOwners => Ring.To.Nodes.Where(IsUnmetOwner);

    /// <summary>The changes that the next commit carries out.</summary>
    public IEnumerable<KeyValuePair<NodeId, StagedChange>> Staged => Changes.Where(c => c.Value.BaseEpoch == Ring.Epoch && c.Value.Kind != ChangeKind.None);

    /// <summary>Members that do not know of the current change yet. Nothing moves before they do, so that no two plans are carried out at once.</summary>
    public IEnumerable<NodeId> UnawareOfChange => Ring.From.IsNone ? []
        : Members.Values.Where(m => m.Status is MemberStatus.Up or MemberStatus.Leaving && !Ring.Reports.ContainsKey(m.Id)).Select(m => m.Id);

    /// <summary>
    /// The node has left, or was removed by a plan that every member knows of. Until then the plan may lose to another one for the same epoch that keeps
    /// the node: one that stops too early would be missing.
    /// </summary>
    public bool IsGoneForGood(NodeId node) =>
        Members.TryGetValue(node, out var member) && member.IsGone && (member.Status == MemberStatus.Left || !UnawareOfChange.Any());

    /// <summary>
    /// Replicas refuse the writes of a removed node, but not while its plan could lose to another one, or is still moving
    /// the node's partitions.
    /// </summary>
    internal bool IsFenced(Member member) =>
        member.Status == MemberStatus.Removed && IsGoneForGood(member.Id) && Ring.Serving.PartitionsOwnedBy(member.Id) == 0;

    public ClusterState With(ClusterHeader header) => this with { Header = Header.Merge(header) };

    internal ClusterState With(LinkState links) => links.IsEmpty ? this : this with { Links = Links.Merge(links) };

    internal ClusterState With(SiteState site) =>
        site.IsEmpty || Level < FeatureLevel.V070 ? this : this with { Site = Site.Merge(site) };

    internal ClusterState With(TaggedEntries entries) =>
        entries.IsEmpty || Level < FeatureLevel.V080 ? this : this with { Entries = Entries.Merge(entries) };

    public ClusterState With(Member member) =>
        this with { Members = Members.SetItem(member.Id, Standing(Ring, Members.TryGetValue(member.Id, out var known) ? Member.Later(known, member) : member)) };

    public ClusterState With(RingVersion ring)
    {
        var merged = Ring.Merge(ring);
        if (ReferenceEquals(merged, Ring)) return this;
        var members = ReferenceEquals(merged.Standings, Ring.Standings) ? Members : Members.ToImmutableSortedDictionary(m => m.Key, m => Standing(merged, m.Value));
        return this with { Ring = merged, Members = members };
    }

    // The ring decides a member's status, so that nothing is left of a plan that loses to another for the same epoch. Only Left is the member's own report.
    private static Member Standing(RingVersion ring, Member member)
    {
        if (ring.To.IsNone || member.Status == MemberStatus.Left) return member;
        var status = ring.Standings.GetValueOrDefault(member.Id, MemberStatus.Joining);
        return status == member.Status ? member : member with { Status = status };
    }

    public ClusterState With(string bucket, BucketEntry entry) =>
        this with { Buckets = Buckets.SetItem(bucket, Buckets.TryGetValue(bucket, out var known) ? BucketEntry.Later(known, entry) : entry) };

    internal ClusterState With(string bucket, BucketMove move) =>
        this with { Moves = Moves.SetItem(bucket, Moves.TryGetValue(bucket, out var known) ? known.Merge(move) : move) };

    internal ClusterState With(string bucket, StaleChoice choice) =>
        this with { StaleChoices = StaleChoices.SetItem(bucket, StaleChoices.GetValueOrDefault(bucket).Merge(choice)) };

    internal ClusterState With(string bucket, FeedSetting feed) =>
        this with { FeedSettings = FeedSettings.SetItem(bucket, FeedSettings.GetValueOrDefault(bucket).Merge(feed)) };

    internal BucketMove? OpenMoveOf(string bucket) => Moves.GetValueOrDefault(bucket) is { IsOpen: true } move ? move : null;

    public ClusterState With(NodeId node, StagedChange change) =>
        this with { Changes = Changes.SetItem(node, Changes.TryGetValue(node, out var known) ? StagedChange.Later(known, change) : change) };

    /// <summary>Stages a change for a node on the current ring, in place of the one staged for it before.</summary>
    public ClusterState Stage(NodeId node, ChangeKind kind, NodeId? by = null) =>
        With(node, new StagedChange(Ring.Epoch, (Changes.TryGetValue(node, out var known) ? known.Version : 0) + 1, kind, by));

    /// <summary>Records that the node has received the partition under a plan; ignored if another plan has taken over.</summary>
    public ClusterState Received(NodeId node, int partition, long epoch, ulong planId) =>
        Ring.Epoch == epoch && Ring.PlanId == planId ? With(Ring.With(node, partition)) : this;

    public ClusterState Merge(ClusterState other)
    {
        var merged = With(other.Ring).With(other.Header).With(other.Links).With(other.Site).With(other.Entries);
        foreach (var member in other.Members.Values) merged = merged.With(member);
        foreach (var (name, entry) in other.Buckets) merged = merged.With(name, entry);
        foreach (var (name, move) in other.Moves) merged = merged.With(name, move);
        foreach (var (name, choice) in other.StaleChoices) merged = merged.With(name, choice);
        foreach (var (name, feed) in other.FeedSettings) merged = merged.With(name, feed);
        foreach (var (node, change) in other.Changes) merged = merged.With(node, change);
        return merged;
    }

    public BucketOptions OptionsOf(string bucket, BucketOptions fallback) =>
        Buckets.TryGetValue(bucket, out var entry) ? entry.Options : fallback;

    /// <summary>The treatment of concurrent writes of the key.</summary>
    public ConflictMode ModeOf(StorageKey key, BucketOptions fallback) => OptionsOf(key.Bucket, fallback).Conflicts;

    /// <summary>The key's N.</summary>
    public int ReplicasOf(StorageKey key, BucketOptions fallback) => OptionsOf(key.Bucket, fallback).Quorum.N;

    /// <summary>The largest N of any bucket: the number of nodes that may hold keys of a partition.</summary>
    public int MaxReplicas(BucketOptions fallback) => Buckets.Values.Select(b => b.Options.Quorum.N).Append(fallback.Quorum.N).Max();

    /// <summary>Each N in use, ascending.</summary>
    internal int[] ReplicaCounts(BucketOptions fallback) =>
        [.. Buckets.Values.Select(b => b.Options.Quorum.N).Append(fallback.Quorum.N).Distinct().Order()];

    public bool Equals(ClusterState? other) =>
        other is not null && Ring.Equals(other.Ring) && Members.Values.SequenceEqual(other.Members.Values) && Buckets.SequenceEqual(other.Buckets)
        && StaleChoices.SequenceEqual(other.StaleChoices) && FeedSettings.SequenceEqual(other.FeedSettings)
        && Changes.SequenceEqual(other.Changes) && Header == other.Header && Moves.SequenceEqual(other.Moves)
        && Links.Hash == other.Links.Hash && Site.Hash == other.Site.Hash && Entries.Hash == other.Entries.Hash;

    public override int GetHashCode() => HashCode.Combine(Ring, Members.Count, Buckets.Count);
}
