using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Patches;

/// <summary>The facts about the node that applies a <see cref="BucketPatch"/>.</summary>
/// <param name="Site">The cluster's name.</param>
/// <param name="MaxSkew">dynamo.clock.max-skew</param>
/// <param name="NowMs">Milliseconds since 1970.</param>
internal sealed record PatchContext(Member Self, string Site, BucketOptions Defaults, TimeSpan MaxSkew, long NowMs);

/// <summary>An operator's change of a bucket. The node applies it to its own state, and leaves other options alone.</summary>
internal sealed record BucketPatch(string Bucket)
{
    /// <summary>By <see cref="BucketOption.Name"/>.</summary>
    public ImmutableSortedDictionary<string, long> Values { get; init; } =
        ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

    /// <summary>The version of the options that the values were computed from. A node with another one ignores the patch.</summary>
    public long? IfVersion { get; init; }

    /// <summary>The bucket's data centres; empty: all.</summary>
    public ImmutableArray<string>? Sites { get; init; }

    /// <summary>A register that concerns indexes, and its new value; see <see cref="IndexChange"/>.</summary>
    public (string Register, string Value)? Index { get; init; }

    public bool IsEmpty => Values.IsEmpty && Index is null && Sites is null;

    public bool SetsFields => IfVersion is not null || BucketOption.Fields.Any(option => this[option] is not null);

    public long? this[BucketOption option] => Values.TryGetValue(option.Name, out var value) ? value : null;

    /// <param name="declaration">Encoded; empty drops the index.</param>
    public BucketPatch WithIndex(string name, string declaration) =>
        this with { Index = (IndexGeneration.RegisterPrefix + name, declaration) };

    /// <param name="value">Null leaves the option alone.</param>
    public BucketPatch With(BucketOption option, long? value) =>
        value is { } given ? this with { Values = Values.SetItem(option.Name, given) } : this;

    public BucketPatch Without(BucketOption option) => this with { Values = Values.Remove(option.Name) };

    /// <summary>Sets the fields that differ from the former options, or all fields.</summary>
    public BucketPatch With(BucketOptions? options, BucketOptions? former = null) => options is null ? this : BucketOption.Fields
        .Where(option => former is null || option.Get(former) != option.Get(options))
        .Aggregate(this, (patch, option) => patch.With(option, option.Get(options)));

    public BucketOptions Over(BucketOptions options) =>
        BucketOption.Fields.Aggregate(options, (all, option) => this[option] is { } value ? option.Set(all, value) : all);

    /// <summary>Applies all parts or none. Limits count all buckets, so the patch needs the whole cluster's state.</summary>
    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public (ClusterState State, string? Refused) ApplyTo(ClusterState cluster, PatchContext at)
    {
        var (state, refused) = (cluster, BucketChange.WhyGone(at.Self) ?? StorageKey.WhyNotBucket(Bucket));
        if (Values.Keys.Except(BucketOption.All.Select(option => option.Name)).FirstOrDefault() is { } unknown)
            refused ??= $"node {at.Self.Id} knows no bucket option '{unknown}'";
        refused ??= Protection.WhyNot(state, this, at.Defaults);
        refused ??= WhyNotHere(state, at);
        refused ??= LinearizableSwitch.WhyPinned(state, this, at);
        if (refused is null && SetsFields) (state, refused) = SetFields(state, at);
        if (refused is null && Sites is { } sites) (state, refused) = SetSites(state, at.Site, sites);
        foreach (var option in BucketOption.Registers)
            if (refused is null && this[option] is { } value) (state, refused) = option.Set(state, Bucket, value, at);
        if (refused is null && Index is var (register, text))
            (state, refused) = IndexChange.Set(state, Bucket, register, text, at);
        return (refused is null ? state : cluster, refused);
    }

    /// <summary>The patch in the words of the flags, for logs and errors.</summary>
    public override string ToString()
    {
        var parts = BucketOption.All.Select(option => this[option] is { } value ? $"{option.Name}={option.Format(value)}" : null)
            .Append(Index is var (name, text)
                ? $"{name}={IndexDeclaration.Decode(text)?.ToString() ?? (text == "" ? "off" : "on")}" : null)
            .Append(Sites is { } sites ? $"datacenters={string.Join(',', sites.DefaultIfEmpty("all"))}" : null);
        return $"bucket {Bucket} ({string.Join(' ', parts.OfType<string>())})";
    }

    // A site that does not hold the bucket knows neither its protection nor whether it is linearizable.
    private string? WhyNotHere(ClusterState state, PatchContext at)
    {
        if (state.Links.Holds(at.Site, Bucket)) return null;
        var before = state.OptionsOf(Bucket, at.Defaults);
        var after = Over(before);
        var changesFields = after.TtlMs != before.TtlMs || after.Conflicts != before.Conflicts;
        // These would not reach the other sites now, and would replace their settings once this site holds the bucket.
        var setsRegisters = (this[BucketOption.Protected] ?? this[BucketOption.Feed]) is not null;
        if (!changesFields && !setsRegisters) return null;
        string[] holders = [.. state.Links.PeersOf(at.Site).Where(peer => state.Links.Holds(peer, Bucket))];
        if (holders.Length == 0) return null;
        return $"bucket {Bucket} stays in {string.Join(", ", holders)}: set --ttl, --conflicts, --protected and --feed there";
    }

    private (ClusterState State, string? Refused) SetFields(ClusterState state, PatchContext at)
    {
        var before = state.OptionsOf(Bucket, at.Defaults);
        var after = Over(before);
        var changesRetention = after.TtlMs != before.TtlMs || after.Conflicts != before.Conflicts;
        return BucketChange.Set(state, at.Self, Bucket, after, at.Site, changesRetention);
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
