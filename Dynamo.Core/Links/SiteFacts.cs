using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;

namespace Dynamo.Core.Links;

/// <summary>One node's account of its data centre, for a linked one.</summary>
/// <param name="Settings">Those that linked sites compare.</param>
internal sealed record SiteFacts(ImmutableArray<AgreedSetting> Settings)
{
    /// <inheritdoc cref="SiteCompleteness.IsHeld"/>
    public bool IsHeld { get; init; }

    /// <summary>The site is held, or a node is a copy and it is not known yet whether all are.</summary>
    public bool MayBeCopy { get; init; }

    /// <inheritdoc cref="SiteCompleteness.Seeding"/>
    public ImmutableArray<string> Seeding { get; init; } = [];

    /// <inheritdoc cref="SiteCompleteness.Lost"/>
    public ImmutableArray<string> Lost { get; init; } = [];

    /// <summary>Why the node's store refuses writes; empty: it takes them.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>What the site's recovery point in the other site waits for; empty: nothing in particular.</summary>
    public string Obstacle { get; init; } = "";

    /// <inheritdoc cref="Core.Feeds.FeedRules.SharedWith"/>
    public ImmutableArray<(string Bucket, FeedSetting Feed)> Feeds { get; init; } = [];

    /// <summary>Whether the site can complete another's bucket.</summary>
    public bool IsComplete(string bucket) => !MayBeCopy
        && !Seeding.Concat(Lost).Any(name => name == bucket || name == SiteCompleteness.AllBuckets);

    /// <summary>A site's settings change only at a restart.</summary>
    public bool IsLike(SiteFacts? other) => other is not null && Seeding.SequenceEqual(other.Seeding)
        && Lost.SequenceEqual(other.Lost) && Feeds.SequenceEqual(other.Feeds)
        && (IsHeld, MayBeCopy, Refusal, Obstacle) == (other.IsHeld, other.MayBeCopy, other.Refusal, other.Obstacle);
}
