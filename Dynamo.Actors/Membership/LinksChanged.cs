using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Membership;

/// <summary>
/// Links and marks for the gossiper to merge into the cluster state. It returns the message once the view has them.
/// </summary>
internal sealed record LinksChanged(LinkState Links, SiteState Site)
{
    /// <summary>Feeds that an operator has changed in a linked site.</summary>
    public ImmutableArray<(string Bucket, FeedSetting Feed)> Feeds { get; init; } = [];

    public TaggedEntries Entries { get; init; } = TaggedEntries.Empty;
}
