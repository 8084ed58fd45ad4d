using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Client.Schema;

/// <summary>A difference between a declared bucket and the cluster's state, and the change that ends it.</summary>
/// <param name="Difference">For people.</param>
/// <param name="Patch">The change. That of an index has the declaration as the program gave it.</param>
/// <param name="WhyKept">Why only an operator may make the change; null: it sets what was never set.</param>
internal sealed record UnmetNeed(BucketDifference Difference, BucketPatch Patch, string? WhyKept)
{
    private const string WasSet = "it was set before";

    /// <summary>Writes fail or lose data. Without an index or a feed, only lookups or consumers fail.</summary>
    public bool AffectsWrites => Patch[BucketOption.Linearizable] is not null || Patch[ConflictsOption] is not null;

    public bool DiscardsSiblings => Patch[ConflictsOption] == (long)ConflictMode.LastWriteWins;

    private static BucketOption ConflictsOption =>
        BucketOption.Fields.Single(option => option.Type == OptionType.Conflicts);

    /// <summary>In the order of a set-up: an index would turn on a feed, and any option prevents the switch.</summary>
    public static IEnumerable<UnmetNeed> Of(DeclaredBucket bucket, ClusterDirectory cluster)
    {
        var (name, needs, state) = (bucket.Name, bucket.Needs, cluster.State);
        UnmetNeed?[] all =
        [
            needs.Linearizable ? OfLinearizable(name, state) : null,
            // The switch sets siblings by itself.
            needs is { Linearizable: false, Conflicts: { } mode } ? OfConflicts(name, mode, cluster) : null,
            needs.FeedMs is { } retentionMs ? OfFeed(name, retentionMs, state) : null,
            .. needs.Indexes.Select(index => OfIndex(name, index.Key, index.Value, state)),
        ];
        return all.OfType<UnmetNeed>();
    }

    private static UnmetNeed? OfLinearizable(string bucket, ClusterState state)
    {
        var current = state.LinearizabilityOf(bucket);
        if (current == Linearizability.On) return null;
        var description = current == Linearizability.Off
            ? "is not linearizable" : "has an unfinished switch of linearizable";
        var hasOptions = state.BucketTable[bucket].Entry is not null
            || BucketOption.Registers.Any(option => option.Get(state, bucket) is not null);
        // An interrupted switch may have set options itself.
        var whyKept = hasOptions && current != Linearizability.TurningOn ? "the bucket has options already" : null;
        return OfOption(bucket, description, BucketOption.Linearizable, 1, whyKept);
    }

    private static UnmetNeed? OfConflicts(string bucket, ConflictMode needed, ClusterDirectory cluster)
    {
        var current = cluster.State.OptionsOf(bucket, cluster.Defaults).Conflicts;
        if (current == needed) return null;
        var description = $"has the conflict mode {ConflictWords.Of(current)}, and needs {ConflictWords.Of(needed)}";
        var wasSet = cluster.State.BucketTable[bucket].Entry is not null;
        return OfOption(bucket, description, ConflictsOption, (long)needed, wasSet ? WasSet : null);
    }

    private static UnmetNeed? OfFeed(string bucket, long neededMs, ClusterState state)
    {
        var currentMs = BucketOption.Feed.Get(state, bucket);
        if (currentMs >= neededMs) return null;
        var description = currentMs is > 0 and var ms
            ? $"has a feed with a retention of {DurationText.Of(ms)}, and needs {DurationText.Of(neededMs)}"
            : "has no feed";
        return OfOption(bucket, description, BucketOption.Feed, neededMs, currentMs is null ? null : WasSet);
    }

    private static UnmetNeed OfOption(
        string bucket, string description, BucketOption option, long value, string? whyKept)
    {
        var text = option.Type == OptionType.Retention ? DurationText.Of(value) : option.Format(value);
        var command = CommandOf(["bucket", bucket, $"--{option.Name}", text]);
        return new(new(bucket, description, command), new BucketPatch(bucket).With(option, value), whyKept);
    }

    private static UnmetNeed? OfIndex(string bucket, string name, IndexDeclaration needed, ClusterState state)
    {
        var index = IndexGeneration.Of(state, bucket, name);
        var current = index.Declaration;
        if (current is not null && current with { ReadsHourOffsets = false } == needed) return null;
        var description = current is null
            ? $"has no index {name}" : $"has the index {name} on {current}, and needs it on {needed}";
        List<string> arguments = ["index", bucket, name, "--path", needed.Path];
        if (needed.IgnoresCase) arguments.Add("--ignore-case");
        if (needed.SortPath is { } sortPath)
            arguments.AddRange(["--sort-path", sortPath, "--sort-type", needed.SortWord]);
        var whyKept = index.Register != Register.Unset ? WasSet : null;
        if (state.FeedOf(bucket) is { Id: > 0, IsOn: false }) whyKept ??= "the bucket's feed was turned off";
        var patch = new BucketPatch(bucket).WithIndex(name, needed.Encode());
        return new(new(bucket, description, CommandOf(arguments)), patch, whyKept);
    }

    private static string CommandOf(IEnumerable<string> arguments) =>
        $"dynamo admin {string.Join(' ', arguments.Select(ShellQuoting.Quote))}";
}
