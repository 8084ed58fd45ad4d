using Dynamo.Client.Syntax;
using Dynamo.Client.Typed;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Client.Schema;

/// <summary>A difference between a declared bucket and the cluster's state, and the change that ends it.</summary>
/// <param name="Subject">The name of the option, or the index's register. Unique among the needs of a bucket.</param>
/// <param name="Difference">For people.</param>
/// <param name="Patch">The change. That of an index has the declaration as the program gave it.</param>
/// <param name="WhyKept">Why a set-up must not make the change; null: it sets what was never set.</param>
internal sealed record UnmetNeed(string Subject, BucketDifference Difference, BucketPatch Patch, string? WhyKept)
{
    private const string WasSet = "it was set before";
    private const string ProgramMustChange = "the program must change";
    private const string ReplacementWarning =
        "; the command breaks running programs that use the index as it is, so if there are any, "
        + "give the changed index a new name instead";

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
            .. needs.Indexes.Select(index => OfIndex(bucket, index.Key, index.Value, state)),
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
        if (cluster.State.LinearizabilityOf(bucket) != Linearizability.Off) return OfUnwantedLinearizable(bucket, needed);
        var current = cluster.State.OptionsOf(bucket, cluster.Defaults).Conflicts;
        if (current == needed) return null;
        var description = $"has the conflict mode {ConflictWords.Of(current)}, and needs {ConflictWords.Of(needed)}";
        return OfOption(bucket, description, ConflictsOption, (long)needed, WhyConflictsAreKept(bucket, cluster));
    }

    // The conflict mode, the quorums and the TTL are stored together, whichever of them a command has named.
    private static string? WhyConflictsAreKept(string bucket, ClusterDirectory cluster)
    {
        if (cluster.State.BucketTable[bucket].Entry is not { } entry) return null;
        if (entry.Options.Conflicts != cluster.Defaults.Conflicts) return WasSet;
        return "the bucket has options of its own, and the set-up cannot know whether its conflict mode was chosen";
    }

    // Another program may rely on the option, so no command is offered that turns it off.
    private static UnmetNeed OfUnwantedLinearizable(string bucket, ConflictMode needed)
    {
        var needsSiblings = needed == ConflictMode.Siblings;
        var description = needsSiblings
            ? "is linearizable, so it keeps no siblings and refuses data types: declare Linearizable, or use another bucket"
            : "is linearizable, and needs last-write-wins: declare Linearizable instead, or use another bucket";
        // The program that needs siblings may only get and put, which works. So that need has no patch, and only degrades.
        var patch = new BucketPatch(bucket).With(ConflictsOption, needsSiblings ? null : (long)needed);
        return new(ConflictsOption.Name, new(bucket, description, Command: ""), patch, ProgramMustChange);
    }

    private static UnmetNeed? OfFeed(string bucket, long neededMs, ClusterState state)
    {
        var currentMs = BucketOption.Feed.Get(state, bucket);
        if (currentMs >= neededMs) return null;
        var description = currentMs is > 0 and var ms
            ? $"has a feed with a retention of {DurationText.Of(ms)}, and needs {DurationText.Of(neededMs)}"
            : "has no feed";
        return OfOption(bucket, description, BucketOption.Feed, neededMs, WhyFeedIsKept(bucket, currentMs, state));
    }

    private static string? WhyFeedIsKept(string bucket, long? retentionMs, ClusterState state)
    {
        if (retentionMs is null) return null;
        var indexes = IndexGeneration.AllIn(state).Where(index => index.Bucket == bucket).ToList();
        if (retentionMs != IndexChange.FeedRetentionMs || indexes.Count == 0) return WasSet;
        if (indexes.Exists(index => index.Declaration is not null)) return null;
        return "the set-up cannot know whether this retention was chosen, or is left from a dropped index";
    }

    private static UnmetNeed OfOption(
        string bucket, string description, BucketOption option, long value, string? whyKept)
    {
        var text = option.Type == OptionType.Retention ? DurationText.Of(value) : option.Format(value);
        var command = CommandOf(["bucket", bucket, $"--{option.Name}", text]);
        return new(option.Name, new(bucket, description, command), new BucketPatch(bucket).With(option, value), whyKept);
    }

    private static UnmetNeed? OfIndex(DeclaredBucket bucket, string name, IndexDeclaration needed, ClusterState state)
    {
        var index = IndexGeneration.Of(state, bucket.Name, name);
        var current = index.Declaration is { } declared ? declared with { ReadsHourOffsets = false } : null;
        if (current == needed) return null;
        var description = current is null
            ? $"has no index {name}" : $"has the index {name} on {current}, and needs it on {needed}";
        var whyKept = index.Register != Register.Unset ? WasSet : null;
        if (state.FeedOf(bucket.Name) is { Id: > 0, IsOn: false }) whyKept ??= "the bucket's feed was turned off";
        var command = IndexCommandOf(bucket.Name, name, needed);
        var stored = Respelled(needed, bucket.StoredNames);
        if (stored != needed)
        {
            // Either spelling may find nothing, so there is no command that a script could safely run.
            description += $"; the codec writes {Misspellings(needed, stored)}, so correct the program's declaration, "
                + $"or run `{command}` if the stored documents have the declared spelling";
            whyKept = "the set-up cannot know which spelling the stored documents have";
            command = "";
        }
        if (current is not null) description += ReplacementWarning;
        var patch = new BucketPatch(bucket.Name).WithIndex(name, needed.Encode());
        return new(IndexGeneration.RegisterPrefix + name, new(bucket.Name, description, command), patch, whyKept);
    }

    private static IndexDeclaration Respelled(IndexDeclaration index, StoredNames? names)
    {
        if (names is null) return index;
        var sortPath = index.SortPath is null ? null : names.Respell(index.SortPath);
        return index with { Path = names.Respell(index.Path), SortPath = sortPath };
    }

    private static string Misspellings(IndexDeclaration declared, IndexDeclaration stored)
    {
        (string? Declared, string? Stored)[] paths = [(declared.Path, stored.Path), (declared.SortPath, stored.SortPath)];
        var wrong = paths.Where(path => path.Declared != path.Stored).Distinct();
        return string.Join(", and ", wrong.Select(path => $"{path.Stored} and not {path.Declared}"));
    }

    private static string IndexCommandOf(string bucket, string name, IndexDeclaration index)
    {
        List<string> arguments = ["index", bucket, name, "--path", index.Path];
        if (index.IgnoresCase) arguments.Add("--ignore-case");
        if (index.SortPath is { } sortPath) arguments.AddRange(["--sort-path", sortPath, "--sort-type", index.SortWord]);
        return CommandOf(arguments);
    }

    private static string CommandOf(IEnumerable<string> arguments) =>
        $"dynamo admin {string.Join(' ', arguments.Select(ShellQuoting.Quote))}";
}
