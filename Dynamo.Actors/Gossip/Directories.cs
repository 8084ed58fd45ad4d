using System.Collections.Immutable;
using Dynamo.Actors.Settings;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Answers the clients that ask for the cluster's directory.</summary>
internal static class Directories
{
    /// <param name="hash">Of the view's state.</param>
    /// <param name="isDraining">This node takes no requests. Who knows the cluster asks again to learn who does, so it is told.</param>
    public static IWireMessage Answer(DirectoryRequest request, DynamoSettings settings, ClusterView view, ulong hash, bool isDraining)
    {
        if (request == DirectoryRequest.Whole) return Of(settings, view, hash) with { IsWhole = true };
        if (request.KnownHash == hash) return Unchanged(view, isDraining);
        var wantsMoves = request.WantsMoves || request.KnownHash == DirectoryRequest.Choosing;
        return Of(settings, view, hash) with
        {
            Unreachable = ToAvoid(view, isDraining: false),
            MovingBuckets = wantsMoves ? [.. view.State.OpenMoves.Select(move => move.Key)] : [],
        };
    }

    public static DirectoryUnchanged Unchanged(ClusterView view, bool isDraining) => new(ToAvoid(view, isDraining));

    public static ClusterDirectory Of(DynamoSettings settings, ClusterView view, ulong hash) => new(
        settings.Cluster.Name, view.Self, view.State, hash,
        [.. view.Unreachable.Order()], settings.Bucket, settings.Limits.Requests);

    public static BucketStates Answer(BucketStatesRequest request, DynamoSettings settings, ClusterState state) => new(
    [
        .. from name in request.Buckets.Take(BucketStatesRequest.MaxBuckets)
           let bucket = state.BucketTable[name]
           select new BucketReport(
               name, bucket.Entry ?? new(0, settings.Bucket), bucket.Stale, bucket.Feed, state.Links.Scopes.GetValueOrDefault(name),
               state.MoveOf(name)),
    ]);

    // An application's directory lacks the stop notices, so it names a node that has given one as unreachable.
    private static ImmutableArray<NodeId> ToAvoid(ClusterView view, bool isDraining)
    {
        var nodes = view.Unreachable.Union(StopNotices.Stopping(view.State));
        return [.. (isDraining ? nodes.Add(view.Self) : nodes).Order()];
    }
}
