using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Feeds;

/// <summary>The reasons for which a node refuses a feed consumer's request.</summary>
internal static class FeedRefusals
{
    private const long MaxBacklogBytes = 8 << 20;

    /// <returns>Null: the node may serve or relay the request.</returns>
    public static FeedRefused? Of(FeedRequest request, IActorRef consumer, ClusterView view, DynamoSettings settings)
    {
        var (site, bucket) = (new SiteCompleteness(settings.Cluster.Name, view.State), request.Bucket);
        var invalid = StorageKey.WhyNotBucket(bucket) ?? site.WhyElsewhere(bucket) ?? request switch
        {
            FeedPoll poll => settings.Limits.Requests.ValidatePrefix(poll.Prefix.Length)?.Reason,
            FeedRead { Keys: var keys } when keys.Length is 0 or > FeedRead.MaxKeys || !AreIn(bucket, keys) =>
                $"a feed's read must name 1 to {FeedRead.MaxKeys} keys of its bucket",
            _ => null,
        };
        return invalid is not null ? new(invalid, IsFinal: true)
            : view.Ring.IsNone ? new($"node {view.Self} has no ring yet")
            : view.IsInDoubt ? new($"node {view.Self} may have been removed and is confirming its membership")
            : !site.Links.IsEmpty && site.RefusesReadsOf(bucket) ? new($"{site.WhySeeding}")
            : ClientBacklog.Of(consumer) > MaxBacklogBytes ? new("this client reads its responses too slowly")
            : null;
    }

    public static FeedRefused NoMemory(NodeId self) => new($"node {self}: {InFlightBudget.Refusal}");

    public static FeedRefused Unreadable(NodeId self, StoreException cause) =>
        new($"node {self} cannot read its store: {cause.Message}");

    private static bool AreIn(string bucket, ImmutableArray<StorageKey> keys) =>
        keys[0].Bucket == bucket && keys.All(key => key.BucketName.SequenceEqual(keys[0].BucketName));
}
