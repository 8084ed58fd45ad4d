using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// This node's part of a <see cref="Resize"/>: one pass over its keys of the bucket, in which each current primary
/// proves that it holds the key, or stores it.
/// </summary>
/// <param name="pageAfter">Reads a bucket's next keys, deleted keys included. An empty page is the end.</param>
internal sealed class Backfill(
    ClusterView view, BucketOptions defaults, Func<string, StorageKey?, IReadOnlyList<KeySummary>> pageAfter)
{
    private Dictionary<string, Pass> _passes = [];

    public ClusterView View { get; private set; } = view;

    public bool IsDone => _passes.Count == View.Resizes.ByBucket.Count && _passes.Values.All(pass => pass.IsDone);

    /// <summary>The other nodes that may hold keys. The resizes end when all of these nodes are done too.</summary>
    public IEnumerable<Member> Peers =>
        View.State.Present.Where(member => member.Id != View.Self && member.Status != MemberStatus.Joining);

    /// <summary>A pass starts once writes under the former N have ended, and again if the primaries change.</summary>
    public void ViewChanged(ClusterView view)
    {
        if (!view.State.Ring.IsSamePlan(View.State.Ring)) _passes.Clear();
        View = view;
        _passes = view.Resizes.ByBucket.Where(open => !open.Value.IsSpreading && view.State.Ring.IsSettled)
            .ToDictionary(open => open.Key, open => _passes.GetValueOrDefault(open.Key) ?? new(), StringComparer.Ordinal);
    }

    /// <returns>Null: the passes are done, not due, or waiting for a primary that is down.</returns>
    public Page? Next()
    {
        foreach (var (bucket, pass) in _passes.Where(open => !open.Value.IsDone))
        {
            var (keys, n) = (pageAfter(bucket, pass.Cursor), View.State.OptionsOf(bucket, defaults).Quorum.N);
            pass.IsDone = keys.Count == 0;
            ImmutableArray<OwnersPart> parts =
            [
                .. from held in keys
                   from owner in View.Ring.Primaries(View.Ring.PartitionOf(held.Key.Token), n).ToArray()
                   where owner != View.Self
                   group held by owner into part
                   select new OwnersPart(part.Key, [.. part]),
            ];
            if (!pass.IsDone && parts.All(part => View.IsHealthy(part.Owner))) return new(pass, keys[^1].Key, parts);
        }
        return null;
    }

    internal sealed record Page(Pass Of, StorageKey Last, ImmutableArray<OwnersPart> Parts)
    {
        /// <summary>Every owner holds its part. Until this call, <see cref="Next"/> repeats the page.</summary>
        public void Proved() => Of.Cursor = Last;
    }

    internal sealed class Pass
    {
        public StorageKey? Cursor { get; set; }

        public bool IsDone { get; set; }
    }
}
