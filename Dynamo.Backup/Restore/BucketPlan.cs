using Dynamo.Backup.Format;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>The bucket options of a restore. Only a bucket without data and without options takes the backup's.</summary>
/// <param name="Adopted">The options to set.</param>
/// <param name="Kept">Buckets that keep options which differ from their own options in the backup.</param>
internal sealed record BucketPlan(IReadOnlyDictionary<string, BucketOptions> Adopted, IReadOnlyList<string> Kept)
{
    /// <summary>The buckets that are to allow stale reads.</summary>
    public IReadOnlyList<string> AllowStale { get; private init; } = [];

    /// <summary>The feeds to turn on, with their retentions.</summary>
    public IReadOnlyList<(string Bucket, TimeSpan Retention)> Feeds { get; private init; } = [];

    /// <summary>The buckets that take any option from the backup.</summary>
    public IEnumerable<string> Changed => Adopted.Keys.Union(AllowStale).Union(Feeds.Select(feed => feed.Bucket));

    /// <summary>One patch for each bucket. Feeds are set apart, because a restore goes on without a refused one.</summary>
    /// <param name="scopes">See <see cref="ScopePlan"/>.</param>
    public IEnumerable<BucketPatch> Patches(IReadOnlyDictionary<string, IReadOnlyList<string>> scopes) =>
        scopes.Keys.Union(Adopted.Keys).Union(AllowStale).Select(bucket => new BucketPatch(bucket)
        {
            Options = Adopted.GetValueOrDefault(bucket),
            AllowsStale = AllowStale.Contains(bucket) ? true : null,
            Sites = scopes.GetValueOrDefault(bucket) is { } sites ? [.. sites] : null,
        });

    /// <summary>The plan after the cluster has refused a bucket's feed.</summary>
    public BucketPlan WithoutFeed(string bucket) => this with
    {
        Feeds = [.. Feeds.Where(feed => feed.Bucket != bucket)],
        Kept = [.. Kept.Union([bucket]).Order(StringComparer.Ordinal)],
    };

    /// <param name="saved">The buckets with records in the backup.</param>
    /// <param name="used">The buckets with records in the cluster; null: too few nodes responded to tell.</param>
    /// <exception cref="BackupException">Conflict modes differ, or options might be set on a bucket in use.</exception>
    public static BucketPlan Of(
        Manifest backup, IEnumerable<string> saved, ClusterDirectory cluster, IReadOnlySet<string>? used,
        RestoreOptions options)
    {
        var isWhole = options.Bucket is null;
        if (isWhole) RequireSameMode(backup.Defaults, cluster.Defaults, "by default (dynamo.bucket.conflicts)");
        var (adopted, kept) = (new SortedDictionary<string, BucketOptions>(StringComparer.Ordinal), new List<string>());
        var sources = options.Bucket is { } only ? [only] : backup.Buckets.Keys.Union(saved, StringComparer.Ordinal);
        foreach (var source in sources.Order(StringComparer.Ordinal))
        {
            var (bucket, own) = (options.Into ?? source, backup.Buckets.GetValueOrDefault(source));
            if (own is not null && !cluster.State.Buckets.ContainsKey(bucket) && !HasData(bucket))
            {
                adopted[bucket] = own;
                continue;
            }
            var found = cluster.State.OptionsOf(bucket, cluster.Defaults);
            // Undeleted values merge with no others, so a bucket that keeps siblings can take them from either mode.
            if (isWhole || found.Conflicts != ConflictMode.Siblings)
                RequireSameMode(own ?? backup.Defaults, found, $"in the bucket {bucket}");
            if (own is not null && own != found) kept.Add(bucket);
        }
        var stale = backup.AllowStale.Where(source => isWhole || source == options.Bucket).Select(source => options.Into ?? source)
            .Where(bucket => !cluster.State.AllowsStale(bucket)).ToLookup(MayAllowStale);
        var feeds = backup.FeedRetentionsMs.Where(source => isWhole || source.Key == options.Bucket)
            .Select(source => (Bucket: options.Into ?? source.Key, RetentionMs: source.Value))
            .Where(feed => feed.RetentionMs != cluster.State.FeedOf(feed.Bucket).RetentionMs)
            .ToLookup(feed => MayTurnOn(feed.Bucket, feed.RetentionMs));
        kept.AddRange(feeds[false].Select(feed => feed.Bucket));
        return new BucketPlan(adopted, [.. kept.Union(stale[false]).Order(StringComparer.Ordinal)])
        {
            AllowStale = [.. stale[true]],
            Feeds = [.. feeds[true].Select(feed => (feed.Bucket, TimeSpan.FromMilliseconds(feed.RetentionMs)))],
        };

        // A feed that was turned off keeps its id, and stays off.
        bool MayTurnOn(string bucket, long retentionMs) =>
            cluster.State.Level >= FeatureLevel.V070 && cluster.State.FeedOf(bucket).Id == 0 && used?.Contains(bucket) == false
            && retentionMs is >= FeedRules.MinRetentionMs and <= FeedRules.MaxRetentionMs;

        bool MayAllowStale(string bucket) =>
            cluster.State.Level >= FeatureLevel.V070 && !cluster.State.HasStaleChoice(bucket) && used?.Contains(bucket) == false;

        bool HasData(string bucket) => used?.Contains(bucket) ?? throw new BackupException(
            $"too few nodes respond to tell whether the bucket {bucket} has data: start them, or set its options first");
    }

    private static void RequireSameMode(BucketOptions saved, BucketOptions live, string where)
    {
        if (saved.Conflicts == live.Conflicts) return;
        throw new BackupException(
            $"conflicts = {ConflictWords.Of(saved.Conflicts)} in the backup and {ConflictWords.Of(live.Conflicts)} in "
            + $"this cluster, {where}: make them match first, or siblings would be lost");
    }
}
