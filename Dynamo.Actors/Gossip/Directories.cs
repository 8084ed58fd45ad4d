using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Answers the clients that ask for the cluster's directory.</summary>
internal static class Directories
{
    /// <param name="hash">Of the view's state.</param>
    /// <param name="isDraining">This node takes no requests. Who knows the cluster asks again to learn who does, so it is told.</param>
    public static IWireMessage Answer(DirectoryRequest request, DynamoSettings settings, ClusterView view, ulong hash, bool isDraining) => request.KnownHash == hash
        ? new DirectoryUnchanged([.. (isDraining ? view.Unreachable.Add(view.Self) : view.Unreachable).Order()])
        : Of(settings, view, hash) with { IsWhole = request == DirectoryRequest.Whole };

    public static ClusterDirectory Of(DynamoSettings settings, ClusterView view, ulong hash) => new(
        settings.Cluster.Name, view.Self, view.State, hash, [.. view.Unreachable.Order()], settings.Bucket, settings.Limits.Requests);

    public static BucketStates Answer(BucketStatesRequest request, DynamoSettings settings, ClusterState state) => new(
    [
        .. from name in request.Buckets.Take(BucketStatesRequest.MaxBuckets)
           let bucket = state.BucketTable[name]
           select new BucketReport(
               name, bucket.Entry ?? new(0, settings.Bucket), bucket.Stale, bucket.Feed, state.Links.Scopes.GetValueOrDefault(name),
               state.MoveOf(name)),
    ]);
}
