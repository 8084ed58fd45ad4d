using Dynamo.Backup.Format;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>The bucket options of a restore. Only a bucket without data and without options takes the backup's.</summary>
/// <param name="Adopted">The options to set.</param>
/// <param name="Kept">Buckets that keep options which differ from their own options in the backup.</param>
internal sealed record BucketPlan(IReadOnlyDictionary<string, BucketOptions> Adopted, IReadOnlyList<string> Kept)
{
    /// <summary>
    /// One patch for each <see cref="RegisterOption"/> and index, because a restore goes on without a refused one.
    /// </summary>
    public IReadOnlyList<BucketPatch> Optional { get; private init; } = [];

    /// <summary>The buckets that the restore must make linearizable before it writes a record.</summary>
    public IReadOnlyList<string> Linearizable { get; private init; } = [];

    /// <summary>The buckets that take any option from the backup.</summary>
    public IEnumerable<string> Changed => Adopted.Keys.Union(Optional.Select(patch => patch.Bucket)).Union(Linearizable);

    /// <summary>One patch for each bucket, with the options that a restore needs.</summary>
    /// <param name="scopes">See <see cref="ScopePlan"/>.</param>
    public IEnumerable<BucketPatch> Patches(IReadOnlyDictionary<string, IReadOnlyList<string>> scopes) =>
        from bucket in scopes.Keys.Union(Adopted.Keys)
        let sites = scopes.GetValueOrDefault(bucket)
        select new BucketPatch(bucket) { Sites = sites is null ? null : [.. sites] }.With(Adopted.GetValueOrDefault(bucket));

    public BucketPlan Without(BucketPatch refused) => this with
    {
        Optional = [.. Optional.Except([refused])],
        Kept = [.. Kept.Union([refused.Bucket]).Order(StringComparer.Ordinal)],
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
                RequireSameMode(SourceOptions(backup, source, cluster), found, $"in the bucket {bucket}");
            if (own is not null && own != found) kept.Add(bucket);
        }
        // A feed and the entries of an index would outlast the drop of a scratch copy.
        var isCopy = options.Into is not null && options.Into != options.Bucket;
        var optional = new List<BucketPatch>();
        var linearizable = new List<string>();
        foreach (var (source, name, value) in backup.Options.Where(option => isWhole || option.Bucket == options.Bucket))
        {
            var (bucket, option) = (options.Into ?? source, Array.Find(BucketOption.Registers, known => known.Name == name));
            if (isCopy && option == BucketOption.Feed) continue;
            // An option that was turned off stays off.
            var current = option?.Get(cluster.State, bucket);
            if (option == BucketOption.Linearizable && current is null && value > 0)
                linearizable.Add(bucket);
            else if (option is not null && current is null && value > 0
                && (option == BucketOption.Protected ? isWhole : used?.Contains(bucket) == false))
                optional.Add(new BucketPatch(bucket).With(option, value));
            else if (current != value) kept.Add(bucket);
        }
        // An index changes no record, so a bucket with data takes it too. One that was changed or dropped stays so.
        foreach (var (source, name, declaration)
            in (backup.Indexes ?? []).Where(index => isWhole || (index.Bucket == options.Bucket && !isCopy)))
        {
            var (bucket, _, current) = IndexGeneration.Of(cluster.State, source, name);
            if (current.Version == 0) optional.Add(new BucketPatch(bucket).WithIndex(name, declaration));
            else if (current.Value != declaration) kept.Add(bucket);
        }
        return new BucketPlan(adopted, [.. kept.Distinct().Order(StringComparer.Ordinal)])
        {
            Optional = optional,
            Linearizable = linearizable,
        };

        bool HasData(string bucket) => used?.Contains(bucket) ?? throw new BackupException(
            $"too few nodes respond to tell whether the bucket {bucket} has data: start them, or set its options first");
    }

    /// <summary>
    /// The options under which a bucket's saved records count. A salvaged node may have lost its options, or missed a later
    /// change of them in this cluster. The bucket's own options in the cluster then stand for the node's.
    /// </summary>
    private static BucketOptions SourceOptions(Manifest backup, string bucket, ClusterDirectory cluster)
    {
        var saved = backup.Buckets.GetValueOrDefault(bucket, backup.Defaults);
        if (!backup.IsSalvage) return saved;
        // A salvage of 0.10.0 names no founding, and shows that it has lost the options only by having none.
        var areUnknown = backup.SalvagedFounding is null && backup.Buckets.Count == 0;
        var isOfMember = backup.SalvagedFounding == cluster.State.Header.FoundingId;
        return areUnknown || isOfMember ? cluster.State.OptionsOf(bucket, saved) : saved;
    }

    private static void RequireSameMode(BucketOptions saved, BucketOptions live, string where)
    {
        if (saved.Conflicts == live.Conflicts) return;
        throw new BackupException(
            $"conflicts = {ConflictWords.Of(saved.Conflicts)} in the backup and {ConflictWords.Of(live.Conflicts)} in "
            + $"this cluster, {where}: make them match first, or siblings would be lost");
    }
}
