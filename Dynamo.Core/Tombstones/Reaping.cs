using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tombstones;

/// <summary>A member's answer about one key.</summary>
/// <param name="Digest">Of the set it holds; 0: it holds none.</param>
/// <param name="HasHint">It holds a hint of the key, retains the record for a feed, or cannot tell.</param>
public readonly record struct HeldKey(ulong Digest, bool HasHint);

/// <summary>
/// Decides whether a tombstone may be removed for good. The key's first primary removes it, and only when every member answers, all primaries hold
/// the same set, and no other member holds a copy or a hint. A copy elsewhere would come back with nothing left to cover it.
/// </summary>
/// <param name="fallback">The options of a bucket that has none of its own.</param>
public sealed class Reaping(ClusterView view, BucketOptions fallback)
{
    private readonly Placement _placement = new(view, fallback);

    /// <summary>The ring is settled and all of <see cref="Witnesses"/> are healthy.</summary>
    public bool IsPossible => !view.Ring.IsNone && view.State.Ring.IsSettled
        && view.Ring.Nodes.All(view.State.Members.ContainsKey) && Witnesses.All(m => view.IsHealthy(m.Id));

    /// <summary>
    /// The members that must answer. Any member of the ring may hold a hint that the tombstone must cover. A node that
    /// was never staged to join has received no write, so it holds nothing up while it is down.
    /// </summary>
    public IEnumerable<Member> Witnesses => view.State.Holders.Union(view.State.Present.Where(m => view.IsHealthy(m.Id)));

    public bool IsFirstPrimary(StorageKey key) => Primaries(key)[0] == view.Self;

    public ReadOnlySpan<NodeId> Primaries(StorageKey key) => _placement.For(key).Holders;

    /// <param name="digest">Of the tombstone.</param>
    /// <param name="answers">Of every member.</param>
    public bool IsAgreed(StorageKey key, ulong digest, IReadOnlyDictionary<NodeId, HeldKey> answers)
    {
        var primaries = Primaries(key).ToArray();
        return primaries.All(answers.ContainsKey)
            && answers.All(a => !a.Value.HasHint && a.Value.Digest == (primaries.Contains(a.Key) ? digest : 0));
    }
}
