using Dynamo.Core.Buckets;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Links;

/// <summary>The rules that west applies to its links and marks.</summary>
public sealed class SiteStateTests
{
    private static readonly SiteFacts Complete = new([]);
    private static readonly SiteFacts Incomplete = Complete with { Seeding = [""] };

    [Fact]
    public void Marks_merge_in_any_order_and_survive_gossip()
    {
        var random = new Random(1);
        for (var run = 0; run < 200; run++)
        {
            var parts = Enumerable.Range(0, 12).Select(_ => SiteState.Empty.With(
                (MarkKind)random.Next(6), $"{random.Next(2)}", new SiteMark(random.Next(2), (MarkStage)random.Next(3))
                {
                    Names = [$"{random.Next(2)}"],
                    Options = random.Next(2) == 0 ? null : new(1, ConflictMode.Siblings, random.Next(2)),
                    Past = new SiteMark(0).Past.Add($"{random.Next(2)}", random.Next(1, 3)),
                })).ToArray();
            var merged = parts.Aggregate(SiteState.Empty, (all, part) => all.Merge(part));
            random.Shuffle(parts);
            var to = new ByteWriter();
            SectionCodec.WriteTrailer(
                to, ClusterState.Empty with { Site = parts.Aggregate(merged, (all, part) => part.Merge(all)) });
            var from = new ByteReader(to.ToArray());

            Assert.Equal(merged.Hash, SectionCodec.ReadTrailerInto(ClusterState.Empty, ref from).Site.Hash);
            Assert.Equal(merged.Hash, parts.Aggregate(SiteState.Empty, (all, part) => all.Merge(part)).Hash);
        }
    }

    [Fact]
    public void A_wider_scope_seeds_that_bucket_alone()
    {
        var widened = Scoped(Scoped(Linked(LinkStatus.Active), "east"));

        Assert.Equal((true, false, true),
            (Of(widened).RefusesReadsOf("home"), Of(widened).RefusesReadsOf("shop"), Of(widened).RefusesReadsOf("")));
        Assert.Equal(["home"], Of(Advance(widened, east: null, north: Complete)).Seeding.AsEnumerable());
        Assert.Empty(Of(Advance(widened, east: Complete)).Warnings());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_its_source_a_seeding_is_complete_only_through_a_new_proof_from_a_complete_site(bool isComplete)
    {
        var seeding = Linked(LinkStatus.Seeding);
        var orphan = seeding.With(Linking.Unlink(seeding.Links, "west", "east", isGivenUp: true));

        Assert.True(Of(Advance(orphan, north: Complete)).IsSeeding);
        var ended = Of(Seeding.Advance(orphan, "west", _ => new(Complete, isComplete ? Complete : Incomplete)));
        Assert.Equal((false, isComplete), (ended.RefusesReadsOf("shop"), ended.Lost.IsEmpty));
    }

    [Fact]
    public void A_site_that_is_unlinked_during_its_seeding_says_that_it_is_incomplete()
    {
        var seeding = Linked(LinkStatus.Seeding);

        Assert.NotNull(Of(Advance(seeding.With(Linking.Unlink(seeding.Links, "west", "west", isGivenUp: true)))).WhyLost);
    }

    [Fact]
    public void A_bucket_that_the_source_does_not_hold_is_seeded_by_a_site_that_does()
    {
        var seeded = Advance(Scoped(Linked(LinkStatus.Seeding), "north", "west"), east: Complete);

        Assert.Equal(["home"], Of(seeded).Seeding.AsEnumerable());
        Assert.Empty(Of(Advance(seeded, north: Complete)).Warnings());
    }

    [Fact]
    public void A_cluster_with_data_serves_its_own_buckets_while_it_merges()
    {
        var linked = Linked(LinkStatus.Active);
        var merging = Of(Scoped(linked.With(Seeding.Merging(linked.Links.Datacenters["west"], ["home", "own"])), "west"));

        Assert.Equal((false, false, true),
            (merging.RefusesReadsOf("own"), merging.RefusesReadsOf("home"), merging.RefusesReadsOf("shop")));
        Assert.Null(merging.WhyUnready);
    }

    [Theory]
    [InlineData("east west", "east", false)]
    [InlineData("east", "north", false)]
    [InlineData("west", "", true)]
    public void A_site_that_gives_up_all_its_peers_removes_only_itself(string givenUp, string peers, bool isGivenUp)
    {
        var state = Linked(LinkStatus.Active);
        var theirs = givenUp.Split(' ').Aggregate(state.Links, (links, name) =>
            Linking.Unlink(links, "north", name, isGivenUp: true));

        var heard = Linking.Heard(state, "west", "north", theirs);

        Assert.Equal((peers, isGivenUp), (string.Join(' ', heard.Links.PeersOf("west")), Of(heard).IsGivenUp));
    }

    [Theory]
    [InlineData(1, 5, 0, 0)]
    [InlineData(2, 5, 0, 0)]
    [InlineData(1, 0, 5, 0)]
    [InlineData(2, 9, 5, 9)]
    [InlineData(2, 5, 9, 9)]
    public void Of_concurrent_ttls_the_longer_wins_and_status_names_the_conflict(
        long version, long theirs, long ours, long kept)
    {
        var linked = Linked(LinkStatus.Active);
        var changed = OptionConflicts.Publish(linked, "west", "docs", BucketOptions.Default with { TtlMs = ours });

        var heard = Conform(
            Linking.Heard(changed, "west", "east", linked.Links.With("docs", new SharedOptions(version, default, theirs))));

        Assert.Equal(kept, heard.Buckets.GetValueOrDefault("docs")?.Options.TtlMs ?? 0);
        Assert.Contains("bucket docs", Assert.Single(OptionConflicts.Warnings(heard)), StringComparison.Ordinal);
        Assert.Empty(OptionConflicts.Warnings(
            OptionConflicts.Publish(heard, "west", "docs", BucketOptions.Default with { TtlMs = kept })));
    }

    [Fact]
    public void A_change_that_follows_a_confirmed_one_is_no_conflict()
    {
        var changed = OptionConflicts.Publish(Linked(LinkStatus.Active), "west", "docs", BucketOptions.Default);
        var confirmed = Linking.Heard(changed, "west", "east", changed.Links);

        var heard = Conform(
            Linking.Heard(confirmed, "west", "east", changed.Links.With("docs", new SharedOptions(2, default, 5))));

        Assert.Equal(5, heard.Buckets["docs"].Options.TtlMs);
        Assert.Empty(OptionConflicts.Warnings(heard));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_that_only_one_of_two_peers_has_shown_still_conflicts_with_the_other(bool isOwn)
    {
        var linked = Linked(LinkStatus.Active);
        var changed = OptionConflicts.Publish(linked, "west", "docs", BucketOptions.Default with { TtlMs = 9 });
        var shown = Conform(Linking.Heard(isOwn ? changed : linked, "west", "east", changed.Links));

        var heard = Conform(
            Linking.Heard(shown, "west", "north", linked.Links.With("docs", new SharedOptions(2, default, 5))));

        Assert.Equal(9, heard.Buckets["docs"].Options.TtlMs);
        Assert.Single(OptionConflicts.Warnings(heard));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_holds_its_site_only_if_no_complete_replica_refills_it(bool hasLosses)
    {
        var node = new NodeId("n1");
        var marked = Copies.Mark(Linked(LinkStatus.Active), node, 1);
        Assert.Equal(
            (true, false), (Copies.Holds(marked.Site, isDoubtful: true), Copies.Holds(marked.Site, isDoubtful: false)));

        var judged = marked.With(Copies.Judge(marked, node, "west", hasGaps: false, hasLosses));

        Assert.Equal((hasLosses, hasLosses), (Of(judged).IsHeld, Copies.Holds(judged.Site, isDoubtful: true)));
        Assert.False(Copies.Holds(Copies.Merge(judged.Site), isDoubtful: true));
    }

    [Fact]
    public void A_copy_that_a_merge_did_not_know_holds_the_whole_site_until_the_next_merge()
    {
        var (known, late) = (new NodeId("n1"), new NodeId("n2"));
        var merged = Judged(Copies.Mark(Linked(LinkStatus.Active), known, 5));
        merged = merged.With(Copies.Merge(merged.Site));

        var held = Judged(merged.With(Copies.Mark(Linked(LinkStatus.Active), late, 5).Site));

        Assert.True(Of(held).IsHeld);
        Assert.False(Copies.Holds(Judged(held.With(Copies.Merge(held.Site))).Site, isDoubtful: true));

        ClusterState Judged(ClusterState state) => state.With(Copies.Judge(state, known, "west", hasGaps: false, hasLosses: true));
    }

    private static SiteCompleteness Of(ClusterState state) => new("west", state);

    private static ClusterState Conform(ClusterState state) => Linking.Conform(state, "west", BucketOptions.Default);

    private static ClusterState Linked(LinkStatus west) =>
        Conform(ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V070)).With(
        LinkState.Empty.With("east", Entry(1, LinkStatus.Active)).With("north", Entry(2, LinkStatus.Active))
            .With("west", Entry(3, west))));

    private static Datacenter Entry(long id, LinkStatus status) => new(id, status, "east", new(1, []));

    private static ClusterState Scoped(ClusterState state, params string[] names) => Conform(state.With(
        state.Links.With(
            "home", new Revised<string>((state.Links.Scopes.GetValueOrDefault("home")?.Version ?? 0) + 1, [.. names]))));

    private static ClusterState Advance(ClusterState state, SiteFacts? east = null, SiteFacts? north = null) =>
        Seeding.Advance(state, "west", peer => new(peer == "east" ? east : north, null));
}
