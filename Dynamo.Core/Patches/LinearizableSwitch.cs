using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Patches;

/// <summary>
/// The changes of a bucket's <see cref="Linearizability"/>, and the options that the bucket must keep while it is on. A
/// switch begins, and then either finishes or goes back (docs/decisions/linearizable.md).
/// </summary>
internal static class LinearizableSwitch
{
    // Added to the version at which a switch began. Going back beats a concurrent finish, and a new switch beats both.
    private const int Finish = 1, GoBack = 2, BeginAgain = 3;

    // Two values of the register let a switch go back to an option that no operator has set.
    private const string Unset = "Unset";
    private const string TurningOnAfterOff = $"{nameof(Linearizability.Off)}, {nameof(Linearizability.TurningOn)}";

    public static Register RegisterOf(ClusterState state, string bucket) =>
        state.BucketTable[bucket].Registers[LinearizableBuckets.Register];

    /// <summary>No switch has finished, and no operator has turned the option off.</summary>
    public static bool IsUnset(Register register) =>
        register.Version == 0 || register.Value is Unset or nameof(Linearizability.TurningOn);

    /// <summary>The options under which the rest of the cluster treats the bucket as its rounds do.</summary>
    public static BucketOptions Pinned(BucketOptions options)
    {
        var majority = QuorumRules.Majority(options.Quorum.N);
        var quorum = options.Quorum with { R = majority, W = majority, PR = majority, PW = majority };
        return options with { Quorum = quorum, Conflicts = ConflictMode.Siblings };
    }

    /// <returns>Null: the bucket may have the option.</returns>
    public static string? WhyNotOffered(ClusterState state, string bucket)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } invalid) return invalid;
        if (bucket.StartsWith(IndexBucket.Prefix, StringComparison.Ordinal))
            return $"bucket {bucket}: a name that starts with '{IndexBucket.Prefix}' is for index entries, which need siblings";
        var holders = state.BucketTable.Registers.Where(named => named.Name == LinearizableBuckets.Register);
        return BucketTable.WhyFull(bucket, holders.Select(named => named.Bucket), "the option linearizable");
    }

    /// <summary>Takes one step of a switch. Does nothing if another command has changed the register meanwhile.</summary>
    /// <param name="fromVersion">The version of the register that the command has seen.</param>
    /// <returns>The state after the step, and the reason why it is refused; null: it is accepted or outdated.</returns>
    public static (ClusterState State, string? Refused) Step(
        ClusterState state, string bucket, Linearizability next, long fromVersion, PatchContext at)
    {
        if ((BucketChange.WhyGone(at.Self) ?? WhyNotOffered(state, bucket)) is { } reason) return (state, reason);
        var register = RegisterOf(state, bucket);
        if (register.Version != fromVersion) return (state, null);
        var current = LinearizableBuckets.Parse(register);
        if (VersionOf(current, next, fromVersion, at.NowMs) is not { } version)
            return (state, $"bucket {bucket}: linearizable cannot go from {current} to {next}");
        var finishesOn = current == Linearizability.TurningOn && next == Linearizability.On;
        if (next == Linearizability.TurningOn || finishesOn)
        {
            var options = Pinned(state.OptionsOf(bucket, at.Defaults));
            var (pinned, refused) = BucketChange.Set(state, at.Self, bucket, options, at.Site);
            if (refused is not null) return (state, refused);
            // The first step only validates the options, so that going back has nothing to undo.
            if (finishesOn) state = pinned;
        }
        var stepped = new Register(version, ValueOf(register, next));
        return (state.With(new NamedRegister(bucket, LinearizableBuckets.Register, stepped)), null);
    }

    /// <returns>Null: the patch changes nothing that a linearizable bucket must keep.</returns>
    public static string? WhyPinned(ClusterState state, BucketPatch patch, PatchContext at)
    {
        var current = state.LinearizabilityOf(patch.Bucket);
        if (current == Linearizability.Off) return null;
        var before = state.OptionsOf(patch.Bucket, at.Defaults);
        var after = patch.Over(before);
        return after.Quorum.N != before.Quorum.N && current != Linearizability.TurningOn
            ? $"bucket {patch.Bucket}: the N of a linearizable bucket cannot change"
            : WhyNotWith(patch, after, at.Site);
    }

    /// <param name="options">The bucket's options after the patch.</param>
    /// <returns>Null: a linearizable bucket can have each value of the patch.</returns>
    public static string? WhyNotWith(BucketPatch patch, BucketOptions options, string site)
    {
        var pinned = Pinned(options);
        if (Array.Find(BucketOption.Fields, field => patch[field] is { } value && value != field.Get(pinned)) is { } option)
            return $"bucket {patch.Bucket}: a linearizable bucket has {option.Name} = {option.Format(option.Get(pinned))}";
        return patch.Sites is { } sites && !sites.Distinct().SequenceEqual([site])
            ? $"bucket {patch.Bucket}: a linearizable bucket stays in its data centre, {site}"
            : null;
    }

    /// <summary>
    /// Undoes concurrent commands and peers' changes that a linearizable bucket cannot bear. Also creates the
    /// options of a bucket that a stored state has switched without any.
    /// </summary>
    public static ClusterState Reconcile(ClusterState state, string site, BucketOptions defaults)
    {
        foreach (var bucket in state.AllLinearizable())
            state = KeepInSite(KeepOptions(state, bucket, defaults), bucket, site);
        return state;
    }

    /// <summary>A warning for each bucket whose switch has not ended.</summary>
    public static IEnumerable<string> Warnings(ClusterState state) =>
        from entry in state.BucketTable.Linearizable
        where entry.Value != Linearizability.On
        select $"bucket {entry.Key} refuses writes while linearizable is being switched: if no command is running, "
            + $"run 'dynamo admin bucket {entry.Key} --linearizable' with on or off again";

    private static long? VersionOf(Linearizability current, Linearizability next, long version, long nowMs) =>
        (current, next) switch
        {
            (Linearizability.Off, Linearizability.TurningOn or Linearizability.Off)
                or (Linearizability.On, Linearizability.TurningOff) => Math.Max(version + BeginAgain, nowMs),
            (Linearizability.TurningOn, Linearizability.On)
                or (Linearizability.TurningOff, Linearizability.Off) => version + Finish,
            (Linearizability.TurningOn, Linearizability.Off)
                or (Linearizability.TurningOff, Linearizability.On) => version + GoBack,
            _ => null,
        };

    private static string ValueOf(Register before, Linearizability next) => next switch
    {
        Linearizability.TurningOn when !IsUnset(before) => TurningOnAfterOff,
        Linearizability.Off when before.Value == nameof(Linearizability.TurningOn) => Unset,
        _ => $"{next}",
    };

    // The version stays, so every node derives the same entry. A new entry loses to any that an operator has set.
    private static ClusterState KeepOptions(ClusterState state, string bucket, BucketOptions defaults)
    {
        var record = state.BucketTable[bucket];
        var entry = record.Entry ?? new BucketEntry(0, defaults);
        if (record.Entry is not null && entry.Options == Pinned(entry.Options)) return state;
        var pinned = record with { Entry = entry with { Options = Pinned(entry.Options) } };
        return state with { BucketTable = state.BucketTable.Set(bucket, pinned) };
    }

    private static ClusterState KeepInSite(ClusterState state, string bucket, string site)
    {
        var scope = state.Links.Scopes.GetValueOrDefault(bucket);
        if (scope is { Items: [var only] } && only == site) return state;
        // A peer has taken the bucket while it was empty here. Two sites that both took it back would never agree.
        if (!state.Links.Holds(site, bucket) && state.Links.PeersOf(site).Any(scope!.Items.Contains)) return state;
        return state.With(state.Links.With(bucket, new Revised<string>((scope?.Version ?? 0) + 1, [site])));
    }
}
