using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>A change of one bucket's N whose keys may not be on all new primaries yet.</summary>
/// <param name="FormerN">The smallest former N. Every write went to this many primaries.</param>
/// <param name="MaxN">The largest N, former or current. Any of this many primaries may hold the only copy.</param>
/// <param name="SpreadsUntilMs">When gossip should have told all nodes; null once that time has passed.</param>
internal sealed record Resize(int FormerN, int MaxN, long? SpreadsUntilMs = null)
{
    /// <summary>Other coordinators may still use a former N.</summary>
    public bool IsSpreading => SpreadsUntilMs is not null;
}

/// <summary>
/// The changes of N in progress (docs/decisions/ring-changes.md). Each node derives them from the states that it
/// adopts, and passes them on with the options of their buckets.
/// </summary>
internal sealed record Resizes(ImmutableSortedDictionary<string, Resize> ByBucket)
{
    public static readonly Resizes None = new(ImmutableSortedDictionary.Create<string, Resize>(StringComparer.Ordinal));

    public bool IsEmpty => ByBucket.IsEmpty;

    /// <summary>The largest <see cref="Resize.MaxN"/>, or 0.</summary>
    public int MaxN { get; } = ByBucket.Values.Select(resize => resize.MaxN).DefaultIfEmpty().Max();

    public Resize? Of(string bucket) => ByBucket.GetValueOrDefault(bucket);

    /// <summary>Adds the buckets whose N differs between two states.</summary>
    public Resizes With(ClusterState before, ClusterState after, BucketOptions defaults, long spreadsUntilMs)
    {
        // A new node learns the existing buckets before it learns the ring.
        if (before.Ring.To.IsNone) return this;
        var all = this;
        foreach (var (bucket, entry) in after.Buckets)
        {
            var (from, to) = (before.OptionsOf(bucket, defaults).Quorum.N, entry.Options.Quorum.N);
            if (from != to) all = all.With(bucket, new Resize(from, Math.Max(from, to), spreadsUntilMs));
        }
        return all;
    }

    public Resizes With(string bucket, Resize added) => new(ByBucket.SetItem(bucket, Of(bucket) is not { } open ? added
        : added with { FormerN = Math.Min(open.FormerN, added.FormerN), MaxN = Math.Max(open.MaxN, added.MaxN) }));

    /// <summary>Ends the spreading phases that are over.</summary>
    public Resizes At(long nowMs) => new(ByBucket.SetItems(ByBucket.Where(open => open.Value.SpreadsUntilMs <= nowMs)
        .Select(open => KeyValuePair.Create(open.Key, open.Value with { SpreadsUntilMs = null }))));

    public byte[] Save()
    {
        var to = new ByteWriter();
        to.Count(ByBucket.Count);
        foreach (var (bucket, resize) in ByBucket)
        {
            to.Text(bucket);
            to.Count(resize.FormerN);
            to.Count(resize.MaxN);
        }
        return to.ToArray();
    }

    public static Resizes Read(ref ByteReader from)
    {
        var all = None.ByBucket.ToBuilder();
        for (var left = from.ListLength(); left > 0; left--) all[from.Text()] = new Resize(from.Int(), from.Int());
        return new Resizes(all.ToImmutable());
    }
}
