using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Patches;

/// <summary>An operator's change of the registers that concern indexes.</summary>
internal static class IndexChange
{
    public const int MaxIndexes = 100;

    /// <summary>The retention of the feed that an index turns on.</summary>
    public const long FeedRetentionMs = 3_600_000;

    // A dropped index keeps its register, so that its generation is never reused.
    private const int MaxNames = 1000;

    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) Set(
        ClusterState state, string bucket, string register, string value, PatchContext at)
    {
        var former = state.BucketTable[bucket].Registers[register];
        var renewed = state.With(new NamedRegister(bucket, register, former.Next(value, at.NowMs)));
        if (register == IndexBucket.DropRegister && value is "" or "1" && IndexBucket.Is(bucket, state, at.Site))
            return (renewed, null);
        if (register == BucketFill.RestoreRegister(at.Site) && value is "" or BucketFill.Open) return (renewed, null);
        if (!register.StartsWith(IndexGeneration.RegisterPrefix, StringComparison.Ordinal))
            return (state, $"node {at.Self.Id} knows no register '{register}' of bucket {bucket}");
        // An application may repeat its declaration at every start.
        var changed = value == former.Value ? state : renewed;
        return value == "" ? (changed, null)
            : WhyNot(changed, new(bucket, register[IndexGeneration.RegisterPrefix.Length..], former), value, at.Site)
                is { } reason ? (state, $"bucket {bucket}: {reason}")
            : Prepare(changed, bucket, at);
    }

    /// <returns>Null: the bucket's feed may be turned off.</returns>
    public static string? WhyFeedIsNeeded(ClusterState state, string bucket) =>
        IndexGeneration.DeclaredIn(state).FirstOrDefault(index => index.Bucket == bucket) is { } user
            ? $"bucket {bucket}: the index {user.Name} needs the feed: drop the index first, or only shorten the retention"
            : null;

    private static string? WhyNot(ClusterState changed, IndexGeneration former, string value, string site) =>
        IndexGeneration.ValidateNames(former.Bucket, former.Name)?.Reason
        ?? (IndexDeclaration.Decode(value) is null ? $"the declaration of the index {former.Name} is invalid"
        : IndexBucket.Is(former.Bucket, changed, site) ? "it holds the entries of indexes, and cannot have one"
        : !changed.Links.Holds(site, former.Bucket)
            ? $"it is not kept in {site}: declare the index in one of its data centres"
        : former.Declaration is null && IndexGeneration.DeclaredIn(changed).Count() > MaxIndexes
            ? $"the limit of {MaxIndexes} indexes is reached"
        : former.Register == Register.Unset && IndexGeneration.AllIn(changed).Count() > MaxNames
            ? $"the limit of {MaxNames} names that are or were an index is reached: reuse a name"
        : null);

    // An index needs a feed, and siblings in the bucket of its entries.
    private static (ClusterState State, string? Refused) Prepare(ClusterState state, string bucket, PatchContext at)
    {
        (state, var refused) = IndexUpkeep.SetSiblings(state, at.Self, at.Site, at.Defaults);
        return refused is not null || state.FeedOf(bucket).IsOn ? (state, refused)
            : FeedRules.Set(state, bucket, FeedRetentionMs, at.MaxSkew, at.NowMs);
    }
}
