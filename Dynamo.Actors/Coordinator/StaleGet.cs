using Akka.Actor;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// The second try of a get that has missed its quorum and allows stale reads. It merges the copies of all healthy primaries,
/// incomplete ones too, and repairs nothing.
/// </summary>
internal static class StaleGet
{
    /// <param name="inHand">The merged responses of the first try, which include those of fallbacks.</param>
    /// <returns>Null: no primary responded, and no fallback holds the key.</returns>
    public static async Task<Outcome.Found?> ReadAsync(RequestContext context, StorageKey key, ReplicaSet replicas, VersionSet inHand)
    {
        var (view, conflicts, timeout) = (context.View, context.OptionsOf(key.Bucket).Conflicts, context.Settings.Request.ReplicaTimeout);
        var sets = await Task.WhenAll(replicas.Holders.ToArray().Where(view.IsHealthy).Select(TryReadAsync));
        VersionSet[] read = [.. sets.OfType<VersionSet>()];
        return read.Length == 0 && inHand.IsEmpty ? null
            : new Outcome.Found(read.Aggregate(inHand, (all, set) => all.Merge(set, conflicts)), Math.Max(1, read.Length));

        // A slice is served whatever the store's gaps.
        Task<VersionSet?> TryReadAsync(NodeId node) =>
            ReplicaReads.ReadAsync(context.Replicas.ActorOf(node, NodePaths.Replica)!, key, hintFor: null, timeout)!
                .OrNullOnTimeout<VersionSet>();
    }
}
