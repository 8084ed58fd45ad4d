using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Feeds;

public sealed class FeedRulesTests
{
    private static readonly PartitionSet Whole = PartitionSet.Empty.Add(0);
    private static readonly StorageKey Key = StorageKey.Of("k");

    // One partition moves from a, b, c to a, b, d. A capital letter is a member that only receives it so far.
    [Theory]
    [InlineData("ab", true)]
    [InlineData("ad", true)]
    [InlineData("bcD", true)]
    [InlineData("bc", false)]
    [InlineData("aD", false)]
    [InlineData("cd", false)]
    public void A_moving_partition_is_covered_by_a_new_majority_or_by_the_joint_quorum(string members, bool isCovered)
    {
        var ring = new RingVersion(
            new HashRing(1, [Nodes("abc")]), new HashRing(2, [Nodes("abd")]), 1, RingVersion.None.Standings);
        var layout = new FeedLayout(ring, [3], 0);
        var shares = members.ToDictionary(
            name => new NodeId($"{char.ToLowerInvariant(name)}"),
            name => char.IsLower(name) ? new FeedShare(layout.Id, Whole, default) : new(layout.Id, default, Whole));
        Assert.Equal(isCovered, layout.FirstUncovered(shares) is null);
        Assert.NotNull(new FeedLayout(ring, [3], 1).FirstUncovered(shares));
    }

    [Fact]
    public void A_member_with_a_gap_counts_for_no_partition_that_the_gap_touches()
    {
        var ring = RingVersion.Founding(new HashRing(1, [Nodes("a"), Nodes("a")]));
        var view = new ClusterView(new NodeId("a"), ClusterState.Empty.With(ring), []);
        var share = FeedShare.Of(view, "b", BucketOptions.Default, StoreGaps.None.Open(new Token(5), new Token(5)));
        Assert.Equal(PartitionSet.Empty.Add(1), share.Serves);
    }

    [Fact]
    public void Only_the_ends_of_built_indexes_in_this_round_catch_up_and_a_majority_extends_the_deadline()
    {
        var layout = new FeedLayout(RingVersion.Founding(new HashRing(1, [Nodes("abc")])), [3], 0);
        var progress = new FeedProgress(new FeedCursor(0, 1, 100, 0, ImmutableSortedDictionary<NodeId, FeedPosition>.Empty));
        progress.Use(new NodeId("a"), layout);
        Assert.False(Pass("a", until: 900));
        Assert.False(Pass("b", until: 800, isBuilt: false));
        Assert.Equal(100, progress.Cursor.DeadlineMs);
        Assert.False(Pass("b", until: 300, isEnd: false));
        Assert.Equal(300, progress.Cursor.DeadlineMs);
        Assert.True(Pass("c", until: 500));
        Assert.Equal(500, progress.Cursor.DeadlineMs);
        Assert.False(Pass("a", until: 0) || Pass("b", until: 0));

        bool Pass(string node, long until, bool isEnd = true, bool isBuilt = true)
        {
            var report = new FeedReport(
                new(1, 1000), 0, until, new([], default, isEnd), new(layout.Id, Whole, default), isBuilt);
            progress.Passed(new NodeId(node), report, round: 0);
            progress.ExtendDeadline();
            return progress.TryEndRound();
        }
    }

    [Fact]
    public void No_commit_is_released_before_the_time_that_was_promised_for_it()
    {
        const long Retention = 10_000;
        var (random, ages, promised) = (new Random(1), FeedAges.None, new List<(long Commit, long Until)>());
        for (long now = 0, commit = 0, term = 0; now < 50 * Retention; now += random.Next(400), commit += random.Next(3))
        {
            if (random.Next(500) == 0) term++;
            if (random.Next(50) == 0) ages = Restarted(ages, now, now += random.Next(5000));
            ages = ages.Advance((ulong)term, Retention, now, commit);
            Assert.DoesNotContain(promised, promise => now < promise.Until && ages.Released > promise.Commit);
            var position = commit - random.Next(60);
            promised.Add((position, now + ages.Remaining(position, Retention, now)));
            promised.RemoveAll(promise => promise.Until < now);
            Assert.InRange(ages.Marks.Length, 1, 65);
        }
        Assert.InRange(ages.Released, 1, long.MaxValue);

        static FeedAges Restarted(FeedAges saved, long savedAt, long now)
        {
            var to = new ByteWriter();
            saved.Write(to, savedAt);
            var from = new ByteReader(to.ToArray());
            return FeedAges.Read(ref from, now);
        }
    }

    [Fact]
    public void A_read_asks_one_digest_if_the_replicas_agree()
    {
        var read = ReadOf(Value(1));
        Assert.Equal("b ReadDigest", Next(read));
        read.AnsweredDigest(new NodeId("b"), Value(1).Digest(Key));
        Assert.Equal(("", true), (Next(read), read.IsSettled));
    }

    [Fact]
    public void A_read_merges_a_majority_and_writes_back_around_a_replica_that_refuses()
    {
        var read = ReadOf(Value(1));
        Assert.Equal("b ReadDigest", Next(read));
        read.AnsweredDigest(new NodeId("b"), Value(2).Digest(Key));
        Assert.Equal("b ReadSet", Next(read));
        read.AnsweredSet(new NodeId("b"), Value(2));
        Assert.Equal("a Write, b Write", Next(read));
        read.Stored(new NodeId("a"));
        Assert.Equal(("c Write", false), (Next(read), read.IsSettled));
        read.Stored(new NodeId("c"));
        Assert.Equal(("", true, 2), (Next(read), read.IsSettled, read.Merged.Siblings.Length));
    }

    [Fact]
    public void A_read_without_a_majority_says_how_many_responded()
    {
        var read = ReadOf(Value(1));
        Assert.Equal(("b ReadDigest", "c ReadDigest", ""), (Next(read), Next(read), Next(read)));
        Assert.Equal((ReplicaStep.ReadDigest, 2, 1), read.Shortfall);
    }

    [Fact]
    public void A_cursor_survives_its_text_and_no_change_of_one_character()
    {
        var cursor = new FeedCursor(1, 2, 3, 4, ImmutableSortedDictionary<NodeId, FeedPosition>.Empty)
            .At(new NodeId("n1"), new(5, 6)).At(new NodeId("n2"), new(7, 8, 9));
        var text = cursor.ToText();
        Assert.Equal("AQEAAAAAAAAAAgMEAm4xBQAAAAAAAAAGAAJuMgcAAAAAAAAACAEJAAAAAAAAAInCKKQ", text);
        Assert.Equal(cursor.Positions, FeedCursor.Parse(text)!.Positions);
        for (var i = 0; i < text.Length; i++)
        {
            Assert.Null(FeedCursor.Parse(text[..i]));
            Assert.Null(FeedCursor.Parse($"{text[..i]}{(text[i] == 'A' ? 'w' : 'A')}{text[(i + 1)..]}"));
        }
    }

    [Fact]
    public void An_operators_change_wins_over_a_concurrent_renewal_and_a_renewal_spares_other_sizes()
    {
        var on = Set(ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V070)), 60_000, nowMs: 1000);
        var renewed = FeedRules.Renew(on, [3], BucketOptions.Default);
        Assert.Equal((on.FeedOf("b").Id + 1, on.FeedOf("b")), (renewed.FeedOf("b").Id, renewed.FeedOf("b").Shared()));
        Assert.Equal(FeedSetting.Of(2000, 0), renewed.Merge(Set(on, 0, nowMs: 2000)).FeedOf("b"));
        Assert.Equal(FeedSetting.Of(1000, 90_000), on.Merge(Set(on, 90_000, nowMs: 2000)).FeedOf("b"));
        Assert.Equal(on, FeedRules.Renew(on, [1], BucketOptions.Default));

        // A linked site shares the longer retention, but not the renewal.
        Assert.Empty(FeedRules.NewsIn(FeedRules.SharedWith(renewed, "east", "west"), on, "west", "east"));
        var longer = FeedRules.SharedWith(Set(on, 90_000, nowMs: 2000), "west", "east");
        Assert.Equal([("b", renewed.FeedOf("b") with { RetentionMs = 90_000 })],
            FeedRules.NewsIn(longer, renewed, "east", "west").ToArray());

        static ClusterState Set(ClusterState state, long retentionMs, long nowMs) =>
            FeedRules.Set(state, "b", retentionMs, TimeSpan.Zero, nowMs).State;
    }

    private static ImmutableArray<NodeId> Nodes(string names) => [.. names.Select(name => new NodeId($"{name}"))];

    private static Record Value(ulong store) =>
        new(0, VersionSet.Of(new Write(CausalContext.Empty, new byte[1], false, 0, 0), new(new(new StoreId(store), 1), 1)));

    private static MajorityRead ReadOf(Record own)
    {
        var read = new MajorityRead(Key, [QuorumGroup.MajorityOf(Nodes("abc"))], ConflictMode.Siblings, own);
        read.AnsweredSet(new NodeId("a"), own);
        return read;
    }

    private static string Next(MajorityRead read) =>
        string.Join(", ", read.Next(Nodes("abcd")).Select(step => $"{step.Node} {step.Step}"));
}
