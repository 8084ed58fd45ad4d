using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Identity;

/// <summary>
/// Adds the state of a marked disk to that of a cluster with another id (docs/decisions/identity.md). The versions of two
/// clusters cannot be compared, so the disk adds only the settings that the cluster lacks.
/// </summary>
/// <param name="disk">The state in the store.</param>
/// <param name="self">The node that runs on the disk.</param>
/// <param name="site">The cluster's name.</param>
internal sealed class ForeignDisk(ClusterState disk, NodeId self, string site, BucketOptions defaults)
{
    // Every change by an operator has a higher version, and so wins even if this node has not heard of it yet.
    private const long OptionsVersion = 0, RegisterVersion = 1;

    /// <summary>Rises whenever such a disk joins; 0: none has.</summary>
    public static long JoinsOf(ClusterState cluster) => cluster.Entries.All(EntryTag.ForeignDisk).Sum(node => node.Entry.Version);

    public ClusterState Join(ClusterState cluster)
    {
        var state = cluster;
        // The oldest clusters have the id 0, which is no version.
        var foundedMs = Math.Max(FoundingIds.TimeOf(cluster.Header.FoundingId), RegisterVersion);
        foreach (var bucket in disk.BucketTable.Records.Keys)
        {
            state = AddLinearizable(state, bucket);
            state = AddOptions(state, bucket);
            state = AddSwitches(state, bucket);
            state = FeedRules.AddFromDisk(state, bucket, disk.FeedOf(bucket));
            state = AddIndexes(state, bucket, foundedMs);
        }
        state = AddLosses(state).With(GrantEntries.WithoutRaises(disk.Entries, cluster.Entries, foundedMs));
        var entries = state.Entries;
        // The cluster must delete the index entries that the disk has under these names.
        foreach (var (name, entry) in disk.Entries.All(EntryTag.FormerName))
            entries = entries.With(EntryTag.FormerName, name, entry);
        var joins = entries[EntryTag.ForeignDisk, self.Name].Version + 1;
        return state with { Entries = entries.With(EntryTag.ForeignDisk, self.Name, new(joins)) };
    }

    // The option also sets the bucket's quorums, and keeps the bucket from linked sites.
    private ClusterState AddLinearizable(ClusterState state, string bucket)
    {
        if (!disk.IsLinearizable(bucket) || LinearizableSwitch.RegisterOf(state, bucket).Version > 0) return state;
        var changesOptions = state.BucketTable[bucket].Entry is { Options: var set } && set != LinearizableSwitch.Pinned(set);
        if (changesOptions || state.Links.HasPeers) return state;
        var register = new Register(RegisterVersion, nameof(Linearizability.On));
        return state.With(new NamedRegister(bucket, LinearizableBuckets.Register, register));
    }

    // A TTL would expire the cluster's new values, and an N would move its keys.
    private ClusterState AddOptions(ClusterState state, string bucket)
    {
        if (disk.BucketTable[bucket].Entry is not { Options: var theirs }) return state;
        if (state.BucketTable[bucket].Entry is { } own)
            return MergedOptions.AreOutdated(state, disk, bucket) ? ExtendTtl(state, bucket, own, theirs) : state;
        // The strict quorums of a linearizable bucket were not chosen for an ordinary one.
        if (disk.IsLinearizable(bucket) && !state.IsLinearizable(bucket)) theirs = theirs with { Quorum = defaults.Quorum };
        var quorum = theirs.Quorum.N == defaults.Quorum.N ? theirs.Quorum : defaults.Quorum;
        var taken = theirs with { Quorum = quorum, TtlMs = defaults.TtlMs };
        // No command can change the quorums of a linearizable bucket.
        var wanted = state.IsLinearizable(bucket) ? theirs with { Quorum = quorum } : theirs;
        if (taken != defaults) state = state.With(bucket, new BucketEntry(OptionsVersion, taken));
        return WithheldOptions.Record(state, bucket, wanted, taken);
    }

    // The options that an init has merged from older copies would expire values that the operator has since meant to keep.
    private static ClusterState ExtendTtl(ClusterState state, string bucket, BucketEntry own, BucketOptions theirs)
    {
        var taken = own.Options;
        if (taken.TtlMs != 0 && (theirs.TtlMs == 0 || theirs.TtlMs > taken.TtlMs))
        {
            taken = taken with { TtlMs = theirs.TtlMs };
            state = MergedOptions.Amend(state, bucket, taken);
        }
        var wanted = state.IsLinearizable(bucket) ? theirs with { Quorum = taken.Quorum } : theirs;
        return WithheldOptions.Record(state, bucket, wanted, taken);
    }

    private ClusterState AddSwitches(ClusterState state, string bucket)
    {
        if (disk.AllowsStale(bucket)) state = state.With(bucket, new BucketState(Stale: new(RegisterVersion)));
        if (BucketOption.Protected.Get(disk, bucket) is null or 0) return state;
        var name = BucketOption.Protected.Name;
        var register = disk.BucketTable[bucket].Registers[name] with { Version = RegisterVersion };
        return state.With(new NamedRegister(bucket, name, register));
    }

    // An index keeps its version, which is a time, because the keys of its entries on the disk contain that.
    // So one that was declared since this cluster's founding could win over an operator's change, and is left out.
    private ClusterState AddIndexes(ClusterState state, string bucket, long foundedMs)
    {
        if (!state.FeedOf(bucket).IsOn || !state.Links.Holds(site, bucket)) return state;
        foreach (var index in IndexGeneration.DeclaredIn(disk, bucket).Where(index => index.Register.Version < foundedMs))
        {
            if (IndexGeneration.Of(state, bucket, index.Name).Register == Register.Unset)
                state = state.With(new NamedRegister(bucket, IndexGeneration.RegisterPrefix + index.Name, index.Register));
        }
        return state;
    }

    // A loss that the other cluster has accepted must not end one that stands here.
    private ClusterState AddLosses(ClusterState state)
    {
        foreach (var (cause, entry) in disk.Entries.All(EntryTag.PossibleLoss).Where(cause => cause.Entry.IsOn))
            state = state.With(TaggedEntries.Empty.With(EntryTag.PossibleLoss, cause, entry));
        foreach (var reporter in disk.Entries.All(EntryTag.LostPartitions).Select(report => new NodeId(report.Name)))
        {
            var holder = state.Ring.Standings.ContainsKey(reporter) ? reporter : self;
            state = LostPartitions.In(disk, node => node == reporter).Into(state, holder);
        }
        return state;
    }
}
