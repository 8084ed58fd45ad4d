namespace Dynamo.Core.Membership;

/// <summary>The parts that gossip hashes together, and sends whole if their hashes differ. The numbers are part of the format.</summary>
internal enum DigestGroup { Ring, Buckets, Changes }

/// <summary>A part of <see cref="ClusterState"/>. Merging, equality and gossip's digests all follow from <see cref="All"/>.</summary>
/// <param name="Copy">Adds the part's share of a digest group, from the second state, to the first.</param>
internal sealed record StatePart(
    Func<ClusterState, ClusterState, ClusterState> Merge, Func<ClusterState, ClusterState, bool> AreEqual,
    Func<ClusterState, ClusterState, DigestGroup, ClusterState> Copy)
{
    // The ring comes first because it decides the members' status.
    public static readonly StatePart[] All =
    [
        In(DigestGroup.Ring, (a, b) => a.With(b.Ring), s => s.Ring, (a, b) => a with { Ring = b.Ring }),
        In(DigestGroup.Changes, (a, b) => a.With(b.Header), s => s.Header, (a, b) => a with { Header = b.Header }),
        In(DigestGroup.Buckets, (a, b) => a.With(b.Links), s => s.Links.Hash, (a, b) => a with { Links = b.Links }),
        In(DigestGroup.Buckets, (a, b) => a.With(b.Site), s => s.Site.Hash, (a, b) => a with { Site = b.Site }),
        In(DigestGroup.Changes, (a, b) => a.With(b.Entries), s => s.Entries.Hash, (a, b) => a with { Entries = b.Entries }),
        new(
            (a, b) => b.Changes.Aggregate(a, (state, change) => state.With(change.Key, change.Value)),
            (a, b) => a.Changes.SequenceEqual(b.Changes),
            (a, b, group) => group == DigestGroup.Changes ? a with { Changes = b.Changes } : a),
        new(
            (a, b) => a with { BucketTable = a.BucketTable.Merge(b.BucketTable) },
            (a, b) => a.BucketTable == b.BucketTable || a.BucketTable.Records.SequenceEqual(b.BucketTable.Records),
            (a, b, group) => a with { BucketTable = a.BucketTable.Merge(b.BucketTable.ShareOf(group)) }),
        // Each member has a digest of its own.
        new(
            (a, b) => b.Members.Values.Aggregate(a, (state, member) => state.With(member)),
            (a, b) => a.Members.Values.SequenceEqual(b.Members.Values),
            (a, _, _) => a),
    ];

    private static StatePart In<T>(
        DigestGroup own, Func<ClusterState, ClusterState, ClusterState> merge, Func<ClusterState, T> identity,
        Func<ClusterState, ClusterState, ClusterState> copy)
        where T : notnull =>
        new(merge, (a, b) => identity(a).Equals(identity(b)), (a, b, group) => group == own ? copy(a, b) : a);
}
