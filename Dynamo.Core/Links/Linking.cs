using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>A step across a link was refused or has failed. The message is for the operator.</summary>
internal sealed class LinkException(string message) : Exception(message);

/// <summary>The facts about a cluster that decide whether it can be linked.</summary>
/// <param name="InUse">The buckets of which a node holds a record.</param>
internal sealed record ClusterProfile(
    string Name, ImmutableArray<AgreedSetting> Settings, ClusterState State, ImmutableArray<string> InUse);

/// <summary>An operator's changes of the links. Refusals are <see cref="LinkException"/>s.</summary>
internal static class Linking
{
    private const int MaxContacts = 32;

    private static readonly string[] LocalSettings = ["dynamo.bucket.n", "dynamo.bucket.r", "dynamo.bucket.w"];

    public static ImmutableArray<NodeAddress> ContactsOf(ClusterState state) =>
        [.. state.Present.Where(m => m.Status == MemberStatus.Up).Select(m => m.Address).Take(MaxContacts)];

    /// <returns>The host's links before the newcomer has accepted, and the links of both afterwards.</returns>
    public static (LinkState Offered, LinkState Linked) Link(
        ClusterProfile host, ClusterProfile newcomer, BucketOptions defaults, long nowMs)
    {
        var reason = WhyTooOld(host.Name, host.State) ?? WhyTooOld(newcomer.Name, newcomer.State) ?? WhyNot(host, newcomer);
        if (reason is not null) throw new LinkException(reason);
        var offered = host.State.Links;
        if (!offered.IsLinked(host.Name))
        {
            offered = offered.Datacenters.Keys.Aggregate(offered, (links, name) => links.With(name, LinkStatus.Unlinked));
            offered = offered.With(host.Name, Entry(host, LinkStatus.Active));
        }
        var isSeeded = newcomer.InUse.IsEmpty && !host.InUse.IsEmpty;
        var linked = offered.Merge(newcomer.State.Links)
            .With(newcomer.Name, Entry(newcomer, isSeeded ? LinkStatus.Seeding : LinkStatus.Active));
        DemandHeld(host, linked);
        DemandHeld(newcomer, linked);
        foreach (var bucket in host.State.Buckets.Keys.Union(newcomer.State.Buckets.Keys))
            linked = linked.Sharing(bucket, Agree(bucket, host, newcomer, defaults));
        return (offered, linked);

        Datacenter Entry(ClusterProfile of, LinkStatus status) => new(
            offered.Datacenters.Values.Select(known => known.Id + 1).Append(nowMs).Max(), status, host.Name,
            new(1, ContactsOf(of.State)));
    }

    public static LinkState Unlink(LinkState links, string self, string name) =>
        name == self ? throw new LinkException($"{name} is this data centre: run the command in one that stays")
        : links.Datacenters.ContainsKey(name) ? links.With(name, LinkStatus.Unlinked)
        : throw new LinkException($"{self} has no link to a data centre called {name}");

    /// <param name="names">Empty: all data centres. They need not be linked yet.</param>
    public static LinkState Scope(ClusterState state, string self, string bucket, ImmutableArray<string> names)
    {
        var known = state.Links.Scopes.GetValueOrDefault(bucket);
        var reason = WhyTooOld(self, state) ?? StorageKey.WhyNotBucket(bucket)
            ?? (names.Length > MaxContacts || names.Any(name => name.Length is 0 or > NodeId.MaxLength)
                ? $"name at most {MaxContacts} data centres, each by 1 to {NodeId.MaxLength} characters"
            : !names.IsEmpty && !names.Contains(self) ? $"the list lacks {self}: run the command in a data centre of the list"
            : known is null && state.Links.Scopes.Count >= BucketChange.MaxBuckets
                ? $"the limit of {BucketChange.MaxBuckets} buckets with a list of data centres is reached" : null);
        return reason is not null ? throw new LinkException(reason) : state.Links.With(
            bucket, new Revised<string>((known?.Version ?? 0) + 1, [.. names.Distinct().Order(StringComparer.Ordinal)]));
    }

    /// <summary>Records of a bucket that a data centre may not hold could be neither read nor deleted there.</summary>
    public static void DemandHeld(ClusterProfile cluster, LinkState links)
    {
        if (cluster.InUse.FirstOrDefault(bucket => !links.Holds(cluster.Name, bucket)) is not { } stranded) return;
        throw new LinkException($"bucket {stranded} is to stay in {string.Join(", ", links.Scopes[stranded].Items)}, "
            + $"but {cluster.Name} has keys or tombstones of it");
    }

    /// <summary>Applies the shared options to the local ones. Versions stay, so no local change of a quorum loses.</summary>
    public static ClusterState Conform(ClusterState state, BucketOptions defaults)
    {
        foreach (var (bucket, shared) in state.Links.Buckets)
        {
            var entry = state.Buckets.GetValueOrDefault(bucket) ?? new BucketEntry(0, defaults);
            if (shared.Over(entry.Options) is var options && options != entry.Options)
                state = state with { Buckets = state.Buckets.SetItem(bucket, entry with { Options = options }) };
        }
        return state;
    }

    public static string? WhyTooOld(string name, ClusterState state) => state.Level >= FeatureLevel.V060 ? null
        : $"{name} is at feature level {state.Level.Release()}, and links need 0.6.0: "
            + "upgrade all its nodes, and turn dynamo.cluster.hold-feature-level off";

    private static string? WhyNot(ClusterProfile host, ClusterProfile newcomer)
    {
        var (here, there, links) = (host.Name, newcomer.Name, host.State.Links);
        var differences = Agreement.Compare(host.Settings, newcomer.Settings).RemoveAll(d => LocalSettings.Contains(d.Key));
        var hasPast = !newcomer.State.Links.Datacenters.IsEmpty;
        return here == there ? $"both clusters are called {here}: each data centre needs its own dynamo.cluster.name. "
                + $"To rename one and keep its data, stop it, and start it with a new name and dynamo.cluster.former-name = {here}"
            : !differences.IsEmpty ? Agreement.InWords(differences, new NodeId(here), new NodeId(there))
            : links.IsSeeding(here) ? $"{here} is still being seeded"
            : hasPast && links.PeersOf(here).Contains(there) ? $"{there} is linked already"
            : links.Datacenters.ContainsKey(there) && (hasPast || !newcomer.InUse.IsEmpty)
                ? $"{there} was linked before, and its data could bring back deleted keys: restart it with empty data folders"
            : hasPast ? $"{there} has or had links: run the command in {there}, with an address of {here}"
            : host.InUse.IsEmpty && !newcomer.InUse.IsEmpty && links.Datacenters.IsEmpty
                ? $"{here} is empty and {there} has data: run the command in {there}, with an address of {here}"
            : null;
    }

    // A cluster that has neither options nor keys of the bucket takes the other's options.
    private static BucketOptions Agree(string bucket, ClusterProfile host, ClusterProfile newcomer, BucketOptions defaults)
    {
        var (here, there) = (OptionsIn(host), OptionsIn(newcomer));
        if (here is null || there is null || (here.Conflicts, here.TtlMs) == (there.Conflicts, there.TtlMs))
            return here ?? there ?? defaults;
        throw new LinkException($"bucket {bucket} has {Text(here)} in {host.Name} and {Text(there)} in {newcomer.Name}");

        BucketOptions? OptionsIn(ClusterProfile cluster) =>
            cluster.State.Buckets.GetValueOrDefault(bucket)?.Options ?? (cluster.InUse.Contains(bucket) ? defaults : null);

        static string Text(BucketOptions o) =>
            $"conflicts = {ConflictWords.Of(o.Conflicts)}, ttl = {(o.TtlMs == 0 ? "never" : $"{o.TtlMs}ms")}";
    }
}
