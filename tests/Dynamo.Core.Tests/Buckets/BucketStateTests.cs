using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tests.Requests;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Buckets;

public sealed class BucketStateTests
{
    private const string Bucket = StorageKey.DefaultBucket;
    private static readonly ClusterState Current = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V070, 1));

    private static readonly PatchContext East =
        new(new Member(new("n1"), new("localhost", 1), 1, MemberStatus.Up, "", 1), "east", BucketOptions.Default,
            TimeSpan.FromSeconds(5), NowMs: 1000);

    private static readonly BucketPatch Whole = new BucketPatch(Bucket) { Sites = ["east"] }
        .With(BucketOptions.Default with { TtlMs = 2000 }).With(BucketOption.AllowStale, 1).With(BucketOption.Feed, 60_000);

    private readonly Surroundings _around = new();

    public static TheoryData<string> Cases => [.. Case.Read("quorums.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Quorums(string title) => Case.Read("quorums.txt").Single(c => c.Title == title).Run(_around.Change, words =>
        string.Join("; ", QuorumsOf(Enum.Parse<ReadPurpose>(words[0])).Select(group =>
            $"{group.Needed} of {string.Concat(group.Nodes.Select(node => node.Name[1..]))}")));

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_round_of_a_feed_needs_the_same_members(string title)
    {
        Quorums(title);
        var (view, defaults) = (_around.View, BucketOptions.Default with { Quorum = _around.Rules });
        var (layout, groups) = (FeedLayout.Of(view.State, Bucket, defaults), QuorumsOf(ReadPurpose.Feed));
        for (var subset = 0; subset < 1 << 5; subset++)
        {
            var members = view.State.Members.Keys.Where((_, i) => ((subset >> i) & 1) == 1).ToDictionary(
                node => node, node => FeedShare.Of(view with { Self = node }, Bucket, defaults, StoreGaps.None));
            Assert.Equal(QuorumGroup.Shortfall(groups, members.ContainsKey) is null, layout.FirstUncovered(members) is null);
        }
    }

    [Fact]
    public void A_directory_cannot_tell_the_quorums_of_a_bucket_with_options()
    {
        _around.Change(["ring", "n1", "n2", "n3"]);
        var directory = _around.View.State.With("own", new BucketEntry(1, BucketOptions.Default)) with { LacksMoves = true };
        Assert.Throws<InvalidOperationException>(() => Groups("own"));
        Assert.Single(Groups("other"));

        QuorumGroup[] Groups(string name) =>
            ReadQuorums.Of(_around.View with { State = directory }, name, QuorumRules.Default, 0, ReadPurpose.Restore);
    }

    [Fact]
    public void A_patch_sets_all_its_parts()
    {
        var state = Whole.ApplyTo(Current, East).State;
        var bucket = state.BucketTable[Bucket];
        Assert.Equal(
            (2000, true, 60_000, "east"),
            (bucket.Entry!.Options.TtlMs, bucket.Stale.IsAllowed, bucket.Feed.RetentionMs, state.Links.Scopes[Bucket].Items.Single()));
    }

    [Fact]
    public void A_patch_of_one_field_leaves_the_others_alone()
    {
        var former = new BucketOptions(new(5, 2, 2, 2, 2, 2), ConflictMode.Siblings, 7, 9000);
        foreach (var option in BucketOption.Fields)
        {
            var patch = new BucketPatch(Bucket).With(option, option.Get(former) + 1);

            var changed = patch.ApplyTo(Current.With(Bucket, new BucketEntry(1, former)), East).State.Buckets[Bucket].Options;

            Assert.All(BucketOption.Fields, any => Assert.Equal(any.Get(former) + (any == option ? 1 : 0), any.Get(changed)));
        }
    }

    [Fact]
    public void A_tagged_option_is_checked_and_its_later_value_wins_in_gossip()
    {
        var option = RegisterOption.Tagged(
            "depth", "depth", OptionType.Number, "", "", n => n > 9 ? "too deep" : null);
        var unset = Current.With(new ClusterHeader(FeatureLevel.V090));
        var first = option.Set(unset, "a b", 9, East).State;
        var second = option.Set(first, "a b", 2, East).State;

        Assert.Equal("bucket b: too deep", option.Set(unset, "b", 10, East).Refused);
        Assert.Null(option.Get(unset, "a b"));
        Assert.Equal(2, option.Get(first.Merge(GossipDigest.Difference(second, GossipDigest.MarksOf(first))), "a b"));

        var directory = new ByteWriter();
        StateCodec.Write(directory, second);
        var from = new ByteReader(directory.ToArray());
        Assert.Equal(second, StateCodec.ReadState(ref from));
        Assert.NotEqual(GossipDigest.HashOf(first), GossipDigest.HashOf(second));
    }

    [Fact]
    public void A_tagged_option_has_the_limit_of_buckets()
    {
        var option = RegisterOption.Tagged("depth", "depth", OptionType.Number, "", "", _ => null);
        var full = Enumerable.Range(0, BucketTable.MaxBuckets)
            .Aggregate(Current, (state, i) => state.With(new NamedRegister($"b{i}", "depth", new(1, "1"))));

        Assert.Null(option.Set(full, "b7", 2, East).Refused);
        Assert.Equal(
            "bucket c: the limit of 10000 buckets with the option depth is reached", option.Set(full, "c", 2, East).Refused);
    }

    [Fact]
    public void A_linked_site_takes_the_registers_of_the_buckets_that_it_holds()
    {
        var west = Current.With(Linking.Scope(Current, "east", "local", ["east"]));
        NamedRegister shared = new("shared", "depth", new(2, "1")), local = shared with { Bucket = "local" };

        Assert.Equal(shared, Assert.Single(SharedRegisters.Of(west.With(shared).With(local), "east", "west")));
        Assert.Equal(west.With(shared), SharedRegisters.Adopt(
            west, "west", "east", [shared, local, shared with { Name = "a b" }]));
    }

    [Fact]
    public void A_patch_with_one_invalid_part_changes_nothing()
    {
        AssertRefused("ttl", Current, Whole.With(BucketOptions.Default with { TtlMs = 1 }));
        AssertRefused("lacks east", Current, Whole with { Sites = ["west"] });
        AssertRefused("max-skew", Current, Whole.With(BucketOption.Feed, 10_000));
        AssertRefused("no bucket option 'colour'", Current, Whole with { Values = Whole.Values.Add("colour", 1) });
        AssertRefused("no conflict mode", Current, Whole with { Values = Whole.Values.SetItem("conflicts", 256) });
        AssertRefused("n must be", Current, Whole with { Values = Whole.Values.SetItem("n", (1L << 32) + 3) });

        static void AssertRefused(string reason, ClusterState before, BucketPatch patch)
        {
            var (after, refused) = patch.ApplyTo(before, East);
            Assert.Same(before, after);
            Assert.Contains(reason, refused, StringComparison.Ordinal);
        }
    }

    // 0.7.0 keeps stale reads and feeds among the staged changes, and merges them as such.
    [Fact]
    public void States_of_0_7_0_keep_their_bytes_hashes_and_merges()
    {
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            var (one, other) = (Draw(), Draw());
            var (old, typed) = (one.Merge(other), Decoded(one).Merge(Decoded(other)));
            Assert.Equal(["n1"], typed.Changes.Keys.Select(node => node.Name));
            Assert.Equal(BytesOf(old), BytesOf(typed));
            Assert.Equal(GossipDigest.HashOf(old), GossipDigest.HashOf(typed));
            Assert.Equal(GossipDigest.MarksOf(old).Parts.ToArray(), GossipDigest.MarksOf(typed).Parts.ToArray());
        }

        ClusterState Draw() => random.GetItems(["a", "B", "a b", "é", "#feed a"], 3).Aggregate(
            Current.Stage(new("n1"), ChangeKind.Leave),
            (state, bucket) => random.Next(2) == 0
                ? state.With(new NodeId($"#stale {bucket}"), new StagedChange(0, random.Next(1, 4), ChangeKind.None))
                : state.With(new NodeId($"#feed {bucket}"), new StagedChange(random.Next(1, 3), random.Next(3), ChangeKind.None)));

        static ClusterState Decoded(ClusterState state)
        {
            var from = new ByteReader(BytesOf(state));
            return StateCodec.ReadState(ref from);
        }

        static byte[] BytesOf(ClusterState state)
        {
            var to = new ByteWriter();
            StateCodec.Write(to, state);
            return to.ToArray();
        }
    }

    private QuorumGroup[] QuorumsOf(ReadPurpose purpose) =>
        ReadQuorums.Of(_around.View, Bucket, _around.Rules, 0, purpose);
}
