using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Patches;

/// <summary>The facts about the node that applies a <see cref="BucketPatch"/>.</summary>
/// <param name="Site">The cluster's name.</param>
/// <param name="MaxSkew">dynamo.clock.max-skew</param>
/// <param name="NowMs">Milliseconds since 1970.</param>
internal sealed record PatchContext(Member Self, string Site, TimeSpan MaxSkew, long NowMs);

/// <summary>An operator's change of a bucket. Parts that are null stay as they are.</summary>
internal sealed record BucketPatch(string Bucket)
{
    public BucketOptions? Options { get; init; }

    public bool? AllowsStale { get; init; }

    /// <summary>0 turns the feed off.</summary>
    public long? FeedRetentionMs { get; init; }

    /// <summary>The bucket's data centres; empty: all.</summary>
    public ImmutableArray<string>? Sites { get; init; }

    public bool IsEmpty => this is { Options: null, AllowsStale: null, FeedRetentionMs: null, Sites: null };

    /// <summary>Applies all parts or none. Limits count all buckets, so the patch needs the whole cluster's state.</summary>
    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public (ClusterState State, string? Refused) ApplyTo(ClusterState cluster, PatchContext at)
    {
        var (state, refused) = (cluster, BucketChange.WhyGone(at.Self) ?? StorageKey.WhyNotBucket(Bucket));
        if (refused is null && Options is { } options) (state, refused) = BucketChange.Set(state, at.Self, Bucket, options, at.Site);
        if (refused is null && Sites is { } sites) (state, refused) = SetSites(state, at.Site, sites);
        if (refused is null && AllowsStale is { } isAllowed) (state, refused) = StaleReadRules.Set(state, Bucket, isAllowed);
        if (refused is null && FeedRetentionMs is { } ms) (state, refused) = FeedRules.Set(state, Bucket, ms, at.MaxSkew, at.NowMs);
        return (refused is null ? state : cluster, refused);
    }

    /// <summary>The patch in the words of the flags, for logs and errors.</summary>
    public override string ToString()
    {
        string?[] parts =
        [
            Options is not { Quorum: var q } to ? null : $"n={q.N} r={q.R} w={q.W} pr={q.PR} pw={q.PW} dw={q.DW} "
                + $"conflicts={ConflictWords.Of(to.Conflicts)} ttl={to.TtlMs}ms",
            Sites is { } sites ? $"datacenters={string.Join(',', sites.DefaultIfEmpty("all"))}" : null,
            AllowsStale is { } isAllowed ? $"allow-stale={(isAllowed ? "on" : "off")}" : null,
            FeedRetentionMs is { } ms ? $"feed={(ms == 0 ? "off" : $"{ms}ms")}" : null,
        ];
        return $"bucket {Bucket} ({string.Join(' ', parts.OfType<string>())})";
    }

    private (ClusterState State, string? Refused) SetSites(ClusterState state, string self, ImmutableArray<string> sites)
    {
        try
        {
            return (state.With(Linking.Scope(state, self, Bucket, sites)), null);
        }
        catch (LinkException e)
        {
            return (state, e.Message);
        }
    }
}
