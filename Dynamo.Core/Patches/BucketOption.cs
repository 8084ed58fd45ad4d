using System.Globalization;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Patches;

/// <summary>How users write an option's value. In a patch it is a number: 1 is on, and durations are milliseconds.</summary>
internal enum OptionType { Number, Switch, Conflicts, Ttl, Retention }

/// <summary>The declaration of a bucket option. Its flag, JSON field, patch, log line and backup follow from it.</summary>
/// <param name="Name">Of the flag, and in patches and backups. Never changed.</param>
internal abstract record BucketOption(string Name, string JsonName, OptionType Type, string Help)
{
    public static readonly RegisterOption AllowStale = new(
        "allow-stale", "allowStale", OptionType.Switch,
        "on: gets and listings that miss their quorum are served from the replicas that respond.", "it allows stale reads",
        (state, bucket) => !state.HasStaleChoice(bucket) ? null : state.AllowsStale(bucket) ? 1 : 0,
        (state, bucket, value, _) => StaleReadRules.Set(state, bucket, value != 0));

    public static readonly RegisterOption Feed = new(
        "feed", "feedRetentionMs", OptionType.Retention,
        "Keep a change feed with this retention, from 10s to 365d; or off. "
            + "A shorter retention, or off, expires the consumers' cursors.",
        "it has a feed with a retention of",
        (state, bucket) => state.FeedOf(bucket) is { Id: > 0 } feed ? feed.RetentionMs : null,
        (state, bucket, ms, at) => ms == 0 && IndexChange.WhyFeedIsNeeded(state, bucket) is { } reason ? (state, reason)
            : FeedRules.Set(state, bucket, ms, at.MaxSkew, at.NowMs));

    public static readonly RegisterOption Protected = RegisterOption.Tagged(
        "protected", "protected", OptionType.Switch, "on: refuse drop-bucket, a restore into the bucket, and a shorter TTL.",
        "it is protected", whyNot: _ => null);

    /// <summary>A patch cannot set it: see <see cref="LinearizableSwitch"/>.</summary>
    public static readonly RegisterOption Linearizable = new(
        LinearizableBuckets.Register, "linearizable", OptionType.Switch,
        "on: make each key a linearizable register, whose requests need a majority of its primaries. "
        + "The bucket must be empty, also for off.",
        "it is linearizable",
        (state, bucket) => LinearizableSwitch.IsUnset(LinearizableSwitch.RegisterOf(state, bucket)) ? null
            : state.IsLinearizable(bucket) ? 1 : 0,
        (state, bucket, _, _) => (state, $"bucket {bucket}: a patch cannot switch the option linearizable"));

    public static readonly FieldOption[] Fields =
    [
        Quorum("n", "Replicas per key.", q => q.N, (q, n) => q with { N = n }),
        Quorum("r", "Read quorum.", q => q.R, (q, r) => q with { R = r }),
        Quorum("w", "Write quorum.", q => q.W, (q, w) => q with { W = w }),
        Quorum("pr", "Primaries required in the read quorum.", q => q.PR, (q, pr) => q with { PR = pr }),
        Quorum("pw", "Primaries required in the write quorum.", q => q.PW, (q, pw) => q with { PW = pw }),
        Quorum("dw", "Nodes that must fsync a write before it is acknowledged.", q => q.DW, (q, dw) => q with { DW = dw }),
        new("conflicts", "conflicts", OptionType.Conflicts,
            "siblings (keep concurrent writes) or last-write-wins (keep only the latest).",
            o => (long)o.Conflicts, (o, mode) => o with { Conflicts = (ConflictMode)byte.CreateSaturating(mode) }),
        new("warn-siblings", "warnSiblings", OptionType.Number, "Log a key with more siblings than this.",
            o => o.WarnSiblings, (o, limit) => o with { WarnSiblings = int.CreateSaturating(limit) }),
        new("ttl", "ttlMs", OptionType.Ttl, "Default TTL: a number with ms, s, m, h or d, or never.",
            o => o.TtlMs, (o, ms) => o with { TtlMs = ms }),
    ];

    /// <summary>A new option is one more <see cref="RegisterOption.Tagged"/> in this list.</summary>
    public static readonly RegisterOption[] Registers = [AllowStale, Feed, Protected, Linearizable];

    public static IEnumerable<BucketOption> All => [.. Fields, .. Registers];

    /// <summary>The value as its flag takes it.</summary>
    public string Format(long value) => (Type, value) switch
    {
        (OptionType.Switch or OptionType.Retention, 0) => "off",
        (OptionType.Switch, _) => "on",
        (OptionType.Conflicts, _) => ConflictWords.Of((ConflictMode)value),
        (OptionType.Number, _) => $"{value}",
        _ => $"{value}ms",
    };

    private static FieldOption Quorum(string name, string help, Func<QuorumRules, int> get, Func<QuorumRules, int, QuorumRules> set) =>
        new(name, name, OptionType.Number, help, o => get(o.Quorum),
            (o, n) => o with { Quorum = set(o.Quorum, int.CreateSaturating(n)) });
}

/// <summary>A field of <see cref="BucketOptions"/>. The fields are validated together, and share one version.</summary>
internal sealed record FieldOption(
    string Name, string JsonName, OptionType Type, string Help, Func<BucketOptions, long> Get,
    Func<BucketOptions, long, BucketOptions> Set) : BucketOption(Name, JsonName, Type, Help);

/// <summary>An option that merges by itself. Its default is 0, which means off.</summary>
/// <param name="Description">Shown while the option is on, before any value.</param>
/// <param name="Get">Takes the bucket's name. Null: the option was never set.</param>
internal sealed record RegisterOption(
    string Name, string JsonName, OptionType Type, string Help, string Description, Func<ClusterState, string, long?> Get,
    Func<ClusterState, string, long, PatchContext, (ClusterState State, string? Refused)> Set)
    : BucketOption(Name, JsonName, Type, Help)
{
    /// <summary>
    /// An option that is kept in the <see cref="BucketRegisters"/>, and so needs no codec and no merge of its own.
    /// </summary>
    /// <param name="whyNot">The reason why a value is invalid, or null.</param>
    public static RegisterOption Tagged(
        string name, string jsonName, OptionType type, string help, string description, Func<long, string?> whyNot)
    {
        return new(name, jsonName, type, help, description, Get, Set);

        long? Get(ClusterState state, string bucket) =>
            long.TryParse(state.BucketTable[bucket].Registers[name].Value, CultureInfo.InvariantCulture, out var value)
                ? value : null;

        (ClusterState, string?) Set(ClusterState state, string bucket, long value, PatchContext at)
        {
            if (whyNot(value) is { } reason) return (state, $"bucket {bucket}: {reason}");
            var holders = from named in state.BucketTable.Registers where named.Name == name select named.Bucket;
            if (BucketTable.WhyFull(bucket, holders, $"the option {name}") is { } full) return (state, full);
            var next =
                state.BucketTable[bucket].Registers[name].Next(value.ToString(CultureInfo.InvariantCulture), at.NowMs);
            return (state.With(new NamedRegister(bucket, name, next)), null);
        }
    }

    /// <summary>The options of a bucket that are on.</summary>
    public static IEnumerable<(RegisterOption Option, long Value)> InForce(ClusterState state, string bucket) =>
        Registers.Select(option => (option, Value: option.Get(state, bucket) ?? 0)).Where(set => set.Value != 0);
}
