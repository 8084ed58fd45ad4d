using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tombstones;

/// <summary>A member's answer about one key.</summary>
/// <param name="Digest">Of the set it holds; 0: it holds none.</param>
/// <param name="IsVetoed">It holds a hint of the key, retains the record for a feed, or cannot tell.</param>
internal readonly record struct HeldKey(ulong Digest, bool IsVetoed);

/// <summary>
/// Decides whether a tombstone may be removed for good. The key's first primary removes it, and only when all primaries
/// hold the same set, and no other member holds a copy or a hint. A copy elsewhere would come back with nothing left to
/// cover it. A member says so in its <see cref="Vouch"/>, or is asked about the key.
/// </summary>
/// <param name="fallback">The options of a bucket that has none of its own.</param>
internal sealed class Reaping(ClusterView view, BucketOptions fallback)
{
    private readonly Placement _placement = new(view, fallback);
    private readonly Dictionary<int, NodeId[]> _witnesses = [];

    // Records from a linked site may wait at any member that is down, and no roll call is known to follow them.
    private readonly Lazy<Vouched?> _vouched = new(() =>
        Placement.SettledId(view.State) is not 0 and var layout && !view.State.Links.HasPeers
        && new RollCalls(view.State) is var calls && calls.Vouches(layout) is { } vouches
            ? new Vouched(new VouchBasis(layout, calls.Completed), vouches) : null);

    /// <summary>Null: some member has not vouched, so all must be up and are asked.</summary>
    internal VouchBasis? Basis => _vouched.Value?.Basis;

    internal bool IsVouched => _vouched.Value is not null;

    /// <summary>The ring is settled and all of <see cref="Witnesses"/> are healthy.</summary>
    public bool IsPossible => !view.Ring.IsNone && view.State.Ring.IsSettled
        && view.Ring.Nodes.All(view.State.Members.ContainsKey) && Witnesses.All(m => view.IsHealthy(m.Id));

    /// <summary>
    /// The members that must answer. Any member of the ring may hold a hint that the tombstone must cover. A node that
    /// was never staged to join has received no write, so it holds nothing up while it is down.
    /// </summary>
    public IEnumerable<Member> Witnesses => view.State.Holders.Union(view.State.Present.Where(m => view.IsHealthy(m.Id)));

    /// <summary>The members to ask about a key: the partition's owners, and all that have not vouched for it.</summary>
    internal NodeId[] WitnessesOf(StorageKey key)
    {
        var partition = IsVouched ? view.Ring.PartitionOf(key.Token) : -1;
        if (_witnesses.TryGetValue(partition, out var known)) return known;
        return _witnesses[partition] = _vouched.Value?.Vouches is not { } vouches ? [.. Witnesses.Select(member => member.Id)]
            : [.. _placement.Owners(partition).Union(vouches.Where(v => v.Held.Contains(partition)).Select(v => v.Member))];
    }

    /// <summary>The record has only tombstones and ballots, and every later ballot will be higher than those.</summary>
    /// <param name="minClusterMs">No node's cluster time is before this; null: the clocks are not confirmed.</param>
    internal static bool MayForget(VersionSet record, long? minClusterMs, TimeSpan grace) =>
        record.IsDeleted
        && (record.Promised() == 0 || Ballots.TimeOf(record.Promised()) + (long)grace.TotalMilliseconds <= minClusterMs);

    public bool IsFirstPrimary(StorageKey key) => Primaries(key)[0] == view.Self;

    public ReadOnlySpan<NodeId> Primaries(StorageKey key) => _placement.For(key).Holders;

    /// <param name="digest">Of the tombstone.</param>
    /// <param name="answers">Of every witness.</param>
    public bool IsAgreed(StorageKey key, ulong digest, IReadOnlyDictionary<NodeId, HeldKey> answers)
    {
        var primaries = Primaries(key).ToArray();
        return primaries.All(answers.ContainsKey)
            && answers.All(a => !a.Value.IsVetoed && a.Value.Digest == (primaries.Contains(a.Key) ? digest : 0));
    }

    private sealed record Vouched(VouchBasis Basis, (NodeId Member, PartitionSet Held)[] Vouches);
}
