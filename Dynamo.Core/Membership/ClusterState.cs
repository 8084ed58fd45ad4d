using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>
/// The state that nodes agree on by gossip (section 4.8): members, ring, buckets and staged changes. <see cref="Merge"/> is commutative, associative
/// and idempotent, so rounds in any order end in one state. Reachability is not in it: that is each node's own opinion.
/// </summary>
internal sealed record ClusterState(
    ImmutableSortedDictionary<NodeId, Member> Members, RingVersion Ring, ImmutableSortedDictionary<string, BucketEntry> Buckets,
    ImmutableSortedDictionary<NodeId, StagedChange> Changes)
{
    public static readonly ClusterState Empty = new(
        ImmutableSortedDictionary<NodeId, Member>.Empty, RingVersion.None, BucketTable.Empty.Entries,
        ImmutableSortedDictionary<NodeId, StagedChange>.Empty);

    /// <summary>The buckets that have options of their own: a view of <see cref="BucketTable"/>.</summary>
    public ImmutableSortedDictionary<string, BucketEntry> Buckets
    {
        get => BucketTable.Entries;
        init => BucketTable = BucketTable.Map((_, bucket) => bucket with { Entry = null }).Merge(TableOf(value));
    }

    public ClusterHeader Header { get; init; }

    /// <summary>False for a node that has neither founded a cluster nor heard of one.</summary>
    public bool IsFounded => Header.FoundingId != 0 || !Ring.To.IsNone;

    /// <summary>Every member reads the formats of this level (docs/decisions/membership.md).</summary>
    public FeatureLevel Level => Header.Level ?? FeatureLevel.V050;

    internal BucketTable BucketTable { get; init; } = TableOf(Buckets);

    /// <summary>
    /// The state is from an application's directory, or from one that was too large to send whole. Besides the changes of N, it lacks
    /// <see cref="Links"/>, <see cref="Site"/> and <see cref="Entries"/>.
    /// </summary>
    internal bool LacksMoves { get; init; }

    internal LinkState Links { get; init; } = LinkState.Empty;

    internal SiteState Site { get; init; } = SiteState.Empty;

    internal TaggedEntries Entries { get; init; } = TaggedEntries.Empty;

    internal IEnumerable<KeyValuePair<string, BucketMove>> OpenMoves => BucketTable.LastMoves.Where(move => move.Value.IsOpen);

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

    internal ClusterState With(SiteState site) => site.IsEmpty ? this : this with { Site = Site.Merge(site) };

    internal ClusterState With(TaggedEntries entries) =>
        entries.IsEmpty ? this : this with { Entries = Entries.Merge(entries) };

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

    public ClusterState With(string bucket, BucketEntry entry) => With(bucket, new BucketState(entry));

    internal ClusterState With(string bucket, BucketMove move) => With(bucket, new BucketState(Move: move));

    internal ClusterState With(string bucket, FeedSetting feed) => With(bucket, new BucketState(Feed: feed));

    internal ClusterState With(NamedRegister named) =>
        With(named.Bucket, new BucketState { Registers = BucketRegisters.Empty.With(named.Name, named.Register) });

    internal ClusterState With(string bucket, BucketState record) => this with { BucketTable = BucketTable.With(bucket, record) };

    /// <summary>The bucket's last change of N, or <see cref="BucketMove.None"/>; null: unknown.</summary>
    /// <remarks>The N of a bucket without options of its own has never changed.</remarks>
    internal BucketMove? MoveOf(string bucket) =>
        BucketTable[bucket].Move ?? (LacksMoves && BucketTable[bucket].Entry is not null ? null : BucketMove.None);

    internal BucketMove? OpenMoveOf(string bucket) => BucketTable[bucket].Move is { IsOpen: true } move ? move : null;

    public ClusterState With(NodeId node, StagedChange change) =>
        this with { Changes = Changes.SetItem(node, Changes.TryGetValue(node, out var known) ? StagedChange.Later(known, change) : change) };

    /// <summary>Stages a change for a node on the current ring, in place of the one staged for it before.</summary>
    public ClusterState Stage(NodeId node, ChangeKind kind, NodeId? by = null) =>
        With(node, new StagedChange(Ring.Epoch, (Changes.TryGetValue(node, out var known) ? known.Version : 0) + 1, kind, by));

    /// <summary>Records that the node has received the partition under a plan; ignored if another plan has taken over.</summary>
    public ClusterState Received(NodeId node, int partition, long epoch, ulong planId) =>
        Ring.Epoch == epoch && Ring.PlanId == planId ? With(Ring.With(node, partition)) : this;

    public ClusterState Merge(ClusterState other) => StatePart.All.Aggregate(this, (merged, part) => part.Merge(merged, other));

    public BucketOptions OptionsOf(string bucket, BucketOptions fallback) => BucketTable[bucket].Entry?.Options ?? fallback;

    /// <summary>The distinct quorums of all buckets.</summary>
    internal IEnumerable<QuorumRules> Quorums(BucketOptions fallback) =>
        Buckets.Select(bucket => this.QuorumInForce(bucket.Key, bucket.Value.Options.Quorum)).Append(fallback.Quorum)
            .Distinct();

    /// <summary>The treatment of concurrent writes of the key.</summary>
    public ConflictMode ModeOf(StorageKey key, BucketOptions fallback) => OptionsOf(key.Bucket, fallback).Conflicts;

    /// <summary>The key's N.</summary>
    public int ReplicasOf(StorageKey key, BucketOptions fallback) => OptionsOf(key.Bucket, fallback).Quorum.N;

    /// <summary>The largest N of any bucket: the number of nodes that may hold keys of a partition.</summary>
    public int MaxReplicas(BucketOptions fallback) => Quorums(fallback).Max(quorum => quorum.N);

    /// <summary>Each N in use, ascending.</summary>
    internal int[] ReplicaCounts(BucketOptions fallback) => [.. Quorums(fallback).Select(quorum => quorum.N).Distinct().Order()];

    public bool Equals(ClusterState? other) =>
        other is not null && (ReferenceEquals(this, other) || StatePart.All.All(part => part.AreEqual(this, other)));

    public override int GetHashCode() => HashCode.Combine(Ring, Members.Count, Buckets.Count);

    private static BucketTable TableOf(ImmutableSortedDictionary<string, BucketEntry> entries) =>
        entries.Aggregate(BucketTable.Empty, (table, entry) => table.Set(entry.Key, new(entry.Value)));
}
