using Dynamo.Client.Leases;

namespace Dynamo.Client.Processors;

/// <summary>Options of <see cref="DynamoFeedProcessors.AddDynamoFeedProcessor"/>.</summary>
public sealed record FeedProcessorOptions
{
    /// <summary>The linearizable bucket of the lease and the cursor. The registration declares it, unless you have before.</summary>
    public string LeaseBucket { get; init; } = "feed-processors";

    /// <summary>How long the other instances wait for one that has died, from 1 second to 1 day.</summary>
    public TimeSpan LeaseTtl { get; init; } = DynamoLeases.DefaultTtl;

    /// <summary>
    /// The start of the keys, which must be the same in all instances. With another prefix than before, the processor
    /// starts over.
    /// </summary>
    public string Prefix { get; init; } = "";
}
