using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>A step across a link was refused or has failed. The message is for the operator.</summary>
internal sealed class LinkException(string message) : Exception(message)
{
    public bool MayHaveTakenEffect { get; private init; }

    /// <summary>The failure of an order whose outcome is unknown.</summary>
    public static LinkException InDoubt(string cause) =>
        new($"{cause}, but the command may still take effect: see 'dynamo admin status'") { MayHaveTakenEffect = true };
}

/// <summary>The facts about a cluster that decide whether it can be linked.</summary>
/// <param name="InUse">The buckets of which a node holds a record.</param>
internal sealed record ClusterProfile(
    string Name, ImmutableArray<AgreedSetting> Settings, ClusterState State, ImmutableArray<string> InUse);

/// <summary>An operator's changes of the links. Refusals are <see cref="LinkException"/>s.</summary>
internal static class Linking
{
    /// <summary>The setting of a profile that says whether the site refuses clients without a grant.</summary>
    public const string DefaultAccessKey = "grants.default";

    private const int MaxContacts = 32;

    private static readonly string[] LocalSettings = ["dynamo.bucket.n", "dynamo.bucket.r", "dynamo.bucket.w", DefaultAccessKey];

    public static ImmutableArray<NodeAddress> ContactsOf(ClusterState state) =>
        [.. state.Present.Where(m => m.Status == MemberStatus.Up && !m.HasHiddenAddress).Select(m => m.Address).Take(MaxContacts)];

    public static LinkState WithOwnContacts(ClusterState state, string self) =>
        state.Links.IsLinked(self) && state.Links.Datacenters[self] is var own
        && ContactsOf(state) is { IsEmpty: false } contacts && !contacts.SequenceEqual(own.Contacts.Items)
            ? state.Links.With(self, own with { Contacts = new(own.Contacts.Version + 1, contacts) }) : state.Links;

    /// <returns>The host's links before the newcomer has accepted, and the links of both afterwards.</returns>
    public static (LinkState Offered, LinkState Linked) Link(
        ClusterProfile host, ClusterProfile newcomer, BucketOptions defaults, long nowMs)
    {
        if (WhyNot(host, newcomer) is { } reason) throw new LinkException(reason);
        var offered = host.State.Links;
        if (!offered.IsLinked(host.Name))
        {
            offered = offered.Datacenters.Keys.Aggregate(offered, (links, name) => links.With(name, LinkStatus.Unlinked));
            offered = offered.With(host.Name, Entry(host, LinkStatus.Active));
        }
        offered = EntryScopes.Reconcile(host.State.With(offered), host.Name).Links;
        var isSeeded = newcomer.InUse.IsEmpty && !host.InUse.IsEmpty;
        var linked = offered.Merge(newcomer.State.Links)
            .With(newcomer.Name, Entry(newcomer, isSeeded ? LinkStatus.Seeding : LinkStatus.Active));
        linked = EntryScopes.Confine(linked, newcomer.Name);
        DemandHeld(host, linked);
        DemandHeld(newcomer, linked);
        foreach (var bucket in host.State.Buckets.Keys.Union(newcomer.State.Buckets.Keys))
            linked = linked.Sharing(bucket, Agree(bucket, host, newcomer, defaults));
        return (offered, linked);

        Datacenter Entry(ClusterProfile of, LinkStatus status) => new(
            offered.Datacenters.Values.Select(known => known.Id + 1).Append(nowMs).Max(), status, host.Name,
            new(1, ContactsOf(of.State)));
    }

    /// <summary>The two are linked already, so the command only tells this site the other's new addresses.</summary>
    public static bool IsReunion(LinkState links, string self, ClusterProfile other) =>
        links.PeersOf(self).Contains(other.Name) && links.Accepts(self, other.Name, other.State.Links)
        && other.State.Links.Datacenters[other.Name].Id == links.Datacenters[other.Name].Id;

    /// <summary>Removes a site from all sites. A site that names itself leaves the others linked.</summary>
    public static LinkState Unlink(LinkState links, string self, string name, bool isGivenUp) =>
        links.Datacenters.GetValueOrDefault(name) is not { } entry
            ? throw new LinkException(
                name == self ? $"{self} has no links" : $"{self} has no link to a data centre called {name}")
        : name == self ? links.With(name, entry.Retired())
        : isGivenUp && links.IsLinked(name) ? links.With(name, entry.GivenUp())
        : links.With(name, LinkStatus.Unlinked);

    /// <summary>The state after a peer has sent its links.</summary>
    /// <param name="lineages">The peer's marks of kind <see cref="MarkKind.Lineage"/>, if it has sent them.</param>
    public static ClusterState Heard(
        ClusterState state, string self, string peer, LinkState theirs, SiteState? lineages = null)
    {
        var links = state.Links;
        // The peer has linked a successor of this site.
        if (links.PeersOf(self).Contains(peer) && theirs.Datacenters.GetValueOrDefault(self)?.Id > links.Datacenters[self].Id)
            return state.With(links.With(self, links.Datacenters[self].GivenUp()));
        if (!links.Accepts(self, peer, theirs)) return state;
        // A site that has given up all its peers was probably the one that was cut off, and removes only itself.
        string[] group = [self, .. links.PeersOf(self).Where(name => name != peer)];
        var hadOtherPeers = group.Length > 1 || OrderRules.UnknownGivenUp(links, theirs).Any();
        if (hadOtherPeers && links.IsLinked(peer) && group.All(name =>
            theirs.Datacenters.GetValueOrDefault(name) is { Status: LinkStatus.Unlinked } entry
                && entry.Id == links.Datacenters[name].Id))
            return state.With(links.With(peer, LinkStatus.Unlinked));
        if (lineages is not null) state = state.With(lineages.Only(MarkKind.Lineage));
        return OptionConflicts.Heard(state, self, peer, theirs).With(theirs);
    }

    /// <summary>Scopes that name a site which was never linked, probably by a slip.</summary>
    public static IEnumerable<string> ScopeWarnings(LinkState links, string self, string? bucket = null) =>
        !links.PeersOf(self).Any() ? [] :
        from scope in links.Scopes
        from name in scope.Value.Items
        where !links.Datacenters.ContainsKey(name) && (bucket ?? scope.Key) == scope.Key
        select $"bucket {scope.Key} is to stay in {string.Join(", ", scope.Value.Items)}, "
            + $"but no data centre called {name} is linked";

    /// <summary>Quorums are local to each site.</summary>
    public static ImmutableArray<SettingDifference> Differences(
        ImmutableArray<AgreedSetting> here, ImmutableArray<AgreedSetting> there) =>
        Agreement.Compare(here, there).RemoveAll(difference => LocalSettings.Contains(difference.Key));

    /// <param name="names">Empty: all data centres. They need not be linked yet.</param>
    public static LinkState Scope(ClusterState state, string self, string bucket, ImmutableArray<string> names)
    {
        var known = state.Links.Scopes.GetValueOrDefault(bucket);
        if (known is not null && EntryScopes.IsConfined(state.Links, bucket))
        {
            return names.Distinct().SequenceEqual(known.Items) ? state.Links
                : throw new LinkException($"bucket {bucket} holds the index entries of {known.Items[0]}, which stay there");
        }
        var reason = StorageKey.WhyNotBucket(bucket)
            ?? (names.Length > MaxContacts || names.Any(name => name.Length is 0 or > NodeId.MaxLength)
                ? $"name at most {MaxContacts} data centres, each by 1 to {NodeId.MaxLength} characters"
            : !names.IsEmpty && !names.Contains(self) ? $"the list lacks {self}: run the command in a data centre of the list"
            : BucketTable.WhyFull(bucket, state.Links.Scopes.Keys, "a list of data centres"));
        return reason is not null ? throw new LinkException(reason) : state.Links.With(
            bucket, new Revised<string>((known?.Version ?? 0) + 1, [.. names.Distinct().Order(StringComparer.Ordinal)]));
    }

    /// <summary>Records of a bucket that a data centre may not hold could be neither read nor deleted there.</summary>
    public static void DemandHeld(ClusterProfile cluster, LinkState links)
    {
        if (cluster.InUse.FirstOrDefault(bucket => links.Strands(cluster.Name, bucket)) is not { } stranded) return;
        throw new LinkException($"bucket {stranded} is to stay in {string.Join(", ", links.Scopes[stranded].Items)}, "
            + $"but {cluster.Name} has keys or tombstones of it");
    }

    /// <summary>
    /// Derives what the links imply for this site, and applies the shared options to the local ones. Versions stay, so no
    /// local change of a quorum loses.
    /// </summary>
    public static ClusterState Conform(ClusterState state, string self, BucketOptions defaults)
    {
        state = Seeding.MarkAbsent(OptionConflicts.SettleOverridden(state), self);
        foreach (var (bucket, shared) in state.Links.Buckets)
        {
            var record = state.BucketTable[bucket];
            var entry = record.Entry ?? new BucketEntry(0, defaults);
            if (shared.Over(entry.Options) is var options && options != entry.Options)
                state = state with { BucketTable = state.BucketTable.Set(bucket, record with { Entry = new(entry.Version, options) }) };
        }
        return state;
    }

    private static string? WhyNot(ClusterProfile host, ClusterProfile newcomer)
    {
        var (here, there, links) = (host.Name, newcomer.Name, host.State.Links);
        var differences = Differences(host.Settings, newcomer.Settings);
        var own = new SiteCompleteness(here, host.State);
        var hasPast = !newcomer.State.Links.Datacenters.IsEmpty;
        return here == there ? $"both clusters are called {here}: each data centre needs its own dynamo.cluster.name. "
                + $"To rename one and keep its data, stop it, and start it with a new name and dynamo.cluster.former-name = {here}"
            : !differences.IsEmpty ? Agreement.InWords(differences, new NodeId(here), new NodeId(there))
            : own.WhySeeding is { } seeding ? seeding
            : own.IsHeld ? SiteCompleteness.WhyHeld(here)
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

        static SharedOptions Text(BucketOptions options) => new(0, options.Conflicts, options.TtlMs);
    }
}
