using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Identity;
using Dynamo.Core.Indexes;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Identity;

/// <summary>The disk's cluster has made each of its changes later than the running cluster, unless a test says otherwise.</summary>
public sealed class ForeignDiskTests
{
    private const string Bucket = "shop", App = "token:app";
    private const long HourMs = 3_600_000, BeforeFounding = 400, Founding = 500, Early = 1000, Late = 2000;

    private static readonly ClusterState Cluster = Clusters.Of(Founding, "abc"), Disk = Clusters.Of(5, "abcd");
    private static readonly BucketOptions Defaults = BucketOptions.Default;
    private static readonly BucketPatch Patch = new(Bucket);
    private static readonly NodeId Self = new("a");

    private static readonly BucketPatch Everything = Patch.With(Defaults with { WarnSiblings = 7 })
        .With(BucketOption.AllowStale, 1).With(BucketOption.Protected, 1).With(BucketOption.Feed, HourMs)
        .WithIndex("city", new IndexDeclaration("city").Encode());

    [Fact]
    public void A_disk_adds_the_settings_that_the_cluster_lacks()
    {
        var joined = Join(Patched(Disk, Everything, BeforeFounding), Cluster);

        Assert.Equal(7, joined.OptionsOf(Bucket, Defaults).WarnSiblings);
        Assert.Equal([1, HourMs, 1, null], BucketOption.Registers.Select(option => option.Get(joined, Bucket)));
        Assert.Single(IndexGeneration.DeclaredIn(joined));
        Assert.Empty(WithheldOptions.Warnings(joined));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_the_operator_has_turned_off_stays_off_even_if_the_node_hears_of_it_later(bool hearsLater)
    {
        var off = Patch.With(Defaults).With(BucketOption.AllowStale, 0).With(BucketOption.Protected, 0).With(BucketOption.Feed, 0);
        var operated = Patched(Cluster, Everything with { Index = null }, Early);
        operated = Patched(operated, off, Early);
        var disk = Patched(Disk, Everything with { Index = hearsLater ? null : Everything.Index }, Late);

        var joined = hearsLater ? Join(disk, Cluster).Merge(operated) : Join(disk, operated);

        Assert.Equal(operated.BucketTable[Bucket], joined.BucketTable[Bucket]);
    }

    [Fact]
    public void What_the_operator_has_turned_off_stays_off_even_if_it_was_never_on()
    {
        var off = Patch.With(BucketOption.AllowStale, 0).With(BucketOption.Protected, 0).With(BucketOption.Feed, 0);

        var joined = Join(Patched(Disk, Everything, Late), Patched(Cluster, off, Early));

        Assert.Equal([0, 0, 0, null], BucketOption.Registers.Select(option => option.Get(joined, Bucket)));
    }

    [Fact]
    public void Turning_off_a_feed_that_was_never_on_leaves_that_of_a_site_which_is_linked_later()
    {
        var west = Patched(Cluster, Patch.With(BucketOption.Feed, 0), Late);
        var east = Patched(Disk, Patch.With(BucketOption.Feed, HourMs), Early);
        var (ofWest, ofEast) = (FeedRules.SharedWith(west, "west", "east"), FeedRules.SharedWith(east, "east", "west"));

        Assert.Equal(east.FeedOf(Bucket), FeedRules.Adopt(east, ofWest).FeedOf(Bucket));
        Assert.Equal(HourMs, FeedRules.Adopt(west, ofEast).FeedOf(Bucket).RetentionMs);
    }

    [Theory]
    [InlineData(BeforeFounding)]
    [InlineData(Late)]
    public void A_feed_and_an_index_that_the_node_has_not_heard_of_win(long declaredMs)
    {
        var own = Patch.With(BucketOption.Feed, HourMs / 2).WithIndex("city", new IndexDeclaration("town").Encode());
        var operated = Patched(Cluster, own, Early);

        var joined = Join(Patched(Disk, Everything, declaredMs), Cluster).Merge(operated);

        Assert.Equal(operated.BucketTable[Bucket].Feed, joined.BucketTable[Bucket].Feed);
        Assert.Equal(IndexGeneration.DeclaredIn(operated), IndexGeneration.DeclaredIn(joined));
    }

    [Fact]
    public void The_feed_of_a_disk_loses_to_that_of_a_site_which_is_linked_later()
    {
        var joined = Join(Patched(Disk, Everything, Late), Cluster);

        var linked = FeedRules.Adopt(joined, [(Bucket, FeedSetting.Of(BeforeFounding, 2 * HourMs))]);

        Assert.Equal(2 * HourMs, linked.FeedOf(Bucket).RetentionMs);
    }

    [Theory]
    [InlineData(null, AccessRight.Write)]
    [InlineData(AccessRight.Write, AccessRight.Read)]
    public void A_revocation_that_the_node_has_not_heard_of_wins(AccessRight? heard, AccessRight theirs)
    {
        var cluster = heard is { } right ? Granted(Cluster, right, Early - 1) : Cluster;
        var joined = Join(Granted(Disk, theirs, Late), cluster);
        Assert.Equal(theirs, Assert.Single(GrantEntries.All(joined.Entries)).Right);

        joined = joined.Merge(Granted(cluster, AccessRight.None, Early));

        Assert.Equal(AccessRight.None, Assert.Single(GrantEntries.All(joined.Entries)).Right);

        static ClusterState Granted(ClusterState state, AccessRight right, long version) =>
            state.With(GrantEntries.With(TaggedEntries.Empty, new(App, right, Bucket), version));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(1, false)]
    public void A_bucket_becomes_linearizable_only_if_that_changes_no_option_of_the_operator(int? r, bool isLinearizable)
    {
        var disk = Disk.With(Bucket, new BucketEntry(1, LinearizableSwitch.Pinned(Defaults)))
            .With(new NamedRegister(Bucket, LinearizableBuckets.Register, new(Late, nameof(Linearizability.On))));
        var cluster = r is null ? Cluster : Patched(Cluster, Patch.With(Defaults with { Quorum = new(3, r.Value, 2) }), Early);

        Assert.Equal(isLinearizable, Join(disk, cluster).IsLinearizable(Bucket));
    }

    [Theory]
    [InlineData(AccessRight.Write, AccessRight.None, Bucket, AccessRight.None)]
    [InlineData(AccessRight.Read, AccessRight.Write, Bucket, AccessRight.Read)]
    [InlineData(AccessRight.None, AccessRight.Read, Bucket, AccessRight.None)]
    [InlineData(AccessRight.Read, AccessRight.Write, "sh", AccessRight.Read)]
    public void A_disk_lowers_a_right_but_raises_none(AccessRight own, AccessRight theirs, string target, AccessRight expected)
    {
        var scope = target == Bucket ? GrantScope.Bucket : GrantScope.Prefix;
        var cluster = Cluster.With(GrantEntries.With(TaggedEntries.Empty, new(App, own, Bucket), Early));
        var grants = GrantEntries.With(TaggedEntries.Empty, new(App, theirs, target, scope), Late);
        grants = GrantEntries.With(grants, new(App, AccessRight.Write, "other"), Late);

        var rights = new AccessPolicy(Join(Disk.With(grants), cluster).Entries, "site").RightsOf(App)!;

        Assert.Equal(expected, Enum.GetValues<AccessRight>().LastOrDefault(right => rights.Allows(right, Bucket)));
        Assert.Equal(own != AccessRight.None, rights.Allows(AccessRight.Write, "other"));
    }

    [Fact]
    public void A_disk_opens_no_cluster_to_credentials_without_grants()
    {
        var open = Disk.With(GrantEntries.WithDefault(TaggedEntries.Empty, denies: false, Late));

        Assert.True(GrantEntries.DeniesByDefault(Join(open, Cluster.With(GrantChange.AtFounding(TaggedEntries.Empty))).Entries));
    }

    [Fact]
    public void Losses_add_up_and_a_disk_accepts_none()
    {
        var disk = Lost(Lost(PossibleLoss.Accept(PossibleLoss.Record(Disk, "both")), "b", partition: 0), "d", partition: 0);
        var cluster = Lost(PossibleLoss.Record(Cluster, "both"), "b", partition: 1);

        var joined = Join(disk, cluster);

        Assert.True(PossibleLoss.Stands(joined));
        Assert.True(PossibleLoss.Stands(Join(PossibleLoss.Record(Disk, "there"), Cluster)));
        Assert.Equal([0, 1], LostPartitions.In(joined, node => node.Name == "b").UpToN.Keys);
        Assert.Equal([0], LostPartitions.In(joined, node => node == Self).UpToN.Keys);

        static ClusterState Lost(ClusterState state, string node, int partition) =>
            new LostPartitions(2, LostPartitions.None.UpToN.Add(partition, 3)).Into(state, new(node));
    }

    [Fact]
    public void A_copy_is_compared_with_the_options_that_init_merged_and_not_with_later_ones()
    {
        var lastWriteWins = Patch.With(Defaults with { Conflicts = ConflictMode.LastWriteWins });
        var merged = Patched(Disk, lastWriteWins, Early);
        var recovered = MergedOptions.Record(merged, StoreCopy.WithId(merged, 9));
        foreach (var ttlMs in (long[])[HourMs, 0])
            recovered = Patched(recovered, Patch.With(Defaults with { TtlMs = ttlMs }, former: Defaults with { TtlMs = 1 }), Late);

        Assert.Null(StoreCopy.WhyLosesSiblings(Disk, recovered, Defaults));
        Assert.NotNull(StoreCopy.WhyLosesSiblings(Patched(merged, Patch.With(Defaults), Late), recovered, Defaults));
        Assert.NotNull(StoreCopy.WhyLosesSiblings(Cluster, recovered, Defaults));
    }

    [Fact]
    public void A_conflict_mode_that_was_set_after_init_keeps_an_original_disk_out()
    {
        var recovered = MergedOptions.Record(Disk, StoreCopy.WithId(Disk, 9));
        recovered = Patched(recovered, Patch.With(Defaults with { Conflicts = ConflictMode.LastWriteWins }), Late);

        Assert.NotNull(StoreCopy.WhyLosesSiblings(Disk, recovered, Defaults));
    }

    [Theory]
    [InlineData(0, false, 0, 0)]
    [InlineData(2 * HourMs, false, 2 * HourMs, 0)]
    [InlineData(HourMs / 2, false, HourMs, 1)]
    [InlineData(0, true, HourMs, 0)]
    public void A_late_copy_lengthens_a_merged_TTL_unless_the_operator_has_changed_the_bucket(
        long lateTtlMs, bool isChanged, long expectedMs, int warnings)
    {
        var hourly = Defaults with { TtlMs = HourMs };
        var merged = Patched(Disk, Patch.With(hourly), Early);
        var late = Patched(merged, Patch.With(Defaults with { TtlMs = lateTtlMs }, former: hourly), Late);
        var recovered = MergedOptions.Record(merged, StoreCopy.WithId(merged, 9));
        if (isChanged) recovered = Patched(recovered, Patch.With(hourly with { WarnSiblings = 7 }, former: hourly), Late);

        var joined = Join(late, recovered);

        Assert.Equal(expectedMs, joined.OptionsOf(Bucket, Defaults).TtlMs);
        Assert.Equal(warnings, WithheldOptions.Warnings(joined).Count());
    }

    [Fact]
    public void A_second_late_copy_lengthens_the_TTL_again()
    {
        var (hourly, daily) = (Defaults with { TtlMs = HourMs }, Defaults with { TtlMs = 24 * HourMs });
        var merged = Patched(Disk, Patch.With(hourly), Early);
        var late = Patched(merged, Patch.With(daily, former: hourly), Late);
        var latest = Patched(late, Patch.With(Defaults, former: daily), Late);

        var joined = Join(latest, Join(late, MergedOptions.Record(merged, StoreCopy.WithId(merged, 9))));

        Assert.Equal(0, joined.OptionsOf(Bucket, Defaults).TtlMs);
    }

    [Fact]
    public void The_command_for_a_withheld_TTL_lifts_the_protection_that_would_refuse_it()
    {
        var expiring = Patched(Disk, Patch.With(Defaults with { TtlMs = HourMs }), Early);
        var disk = Patched(expiring, Patch.With(BucketOption.Protected, 1), Late);

        Assert.Contains("--protected off --ttl", Assert.Single(WithheldOptions.Warnings(Join(disk, Cluster))), StringComparison.Ordinal);
    }

    private static ClusterState Join(ClusterState disk, ClusterState cluster) =>
        StoreCopy.Join(disk, cluster, Self, "site", Defaults);

    private static ClusterState Patched(ClusterState state, BucketPatch patch, long nowMs)
    {
        var (patched, refusal) = patch.ApplyTo(state, new(Clusters.MemberAt('a'), "site", Defaults, TimeSpan.Zero, nowMs));
        Assert.Null(refusal);
        return patched;
    }
}
