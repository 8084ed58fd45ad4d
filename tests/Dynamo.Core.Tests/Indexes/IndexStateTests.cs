using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Core.Tests.Indexes;

public sealed class IndexStateTests
{
    private static readonly ClusterState Empty = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V090, 1));

    private static readonly PatchContext East = new(
        new Member(new("n1"), new("localhost", 1), 1, MemberStatus.Up, "", 1), "east",
        BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins }, TimeSpan.FromSeconds(5), NowMs: 1000);

    [Fact]
    public void A_declaration_prepares_its_buckets_and_repeating_it_changes_nothing()
    {
        var state = Declare(Empty, "city").State;

        Assert.True(state.FeedOf("b").IsOn);
        Assert.Equal(ConflictMode.Siblings, state.OptionsOf("indexes.east", East.Defaults).Conflicts);
        Assert.Equal(state, Declare(state, "city").State);
        Assert.NotNull(new BucketPatch("b").With(BucketOption.Feed, 0).ApplyTo(state, East).Refused);
    }

    [Fact]
    public void A_generation_is_never_reused_and_retires_only_earlier_ones()
    {
        var (first, rival) = (Declare(Empty, "city").State, Declare(Empty, "land").State);
        var again = Declare(new BucketPatch("b").WithIndex("i", "").ApplyTo(first, East).State, "city").State;
        IndexGeneration[] all = [.. new[] { first, rival, again }.Select(state => IndexGeneration.Of(state, "b", "i"))];

        Assert.Distinct(all.Select(generation => generation.Label));
        Assert.Equal([0, 0, 2], all.Select(current => all.Count(other => current.Retires(other.Label))));
        Assert.False(all[2].Retires("1"));
        Assert.Equal(first.Merge(rival), rival.Merge(first));
    }

    [Fact]
    public void A_declaration_needs_room_and_an_ordinary_bucket()
    {
        var full = Enumerable.Range(0, IndexChange.MaxIndexes)
            .Aggregate(Empty, (state, i) => Declare(state, "a", $"i{i}").State);

        Assert.Equal("bucket b: the limit of 100 indexes is reached", Declare(full, "a").Refused);
        Assert.Null(Declare(full, "other", "i7").Refused);
        Assert.NotNull(Declare(Empty, "a", bucket: "indexes.east").Refused);
    }

    [Fact]
    public void A_checkpoint_counts_for_its_origin_and_an_unmarked_one_is_complete()
    {
        var (old, building) = (IndexCheckpoint.Parse("c", null), new IndexCheckpoint("c", "1.0", KeysRead: 7));
        var done = building.After("d", 1, isCaughtUp: true, nowMs: 5);

        Assert.All([building, done], one => Assert.Equal(one, IndexCheckpoint.Parse(one.Cursor, one.ContentType)));
        Assert.Equal(old, IndexCheckpoint.Best([building, old], "1.0"));
        Assert.Null(IndexCheckpoint.Best([done], "2.0"));
        Assert.Equal(IndexState.Behind, done.After("reread", 9, isCaughtUp: false, nowMs: 40_000).StateAt(40_000));
    }

    [Fact]
    public void A_fill_makes_a_checkpoint_incomplete_unless_an_older_release_has_saved_it_since()
    {
        var saved = new IndexCheckpoint("c", "1.0", KeysRead: null) { Fill = 5 };

        Assert.Equal(saved, IndexCheckpoint.Parse(saved.Cursor, saved.ContentType));
        Assert.Equal([true, true, false], new long[] { 4, 5, 6 }.Select(fill => saved.Under(fill, isFilling: false).IsComplete));
        Assert.False(saved.Under(5, isFilling: true).IsComplete);
        Assert.True((saved with { Fill = null }).Under(6, isFilling: false).IsComplete);
    }

    [Theory]
    [InlineData("time", "2030-01-31 09:30:00+02", "")]
    [InlineData("time2", "2030-01-31 09:30:00+02", "2030-01-31T07:30:00.0000000Z")]
    [InlineData("time2", "2030-01-31 09:30:00.123456-03", "2030-01-31T12:30:00.1234560Z")]
    [InlineData("time2", "2030-01-31 09:30:00+05:30", "2030-01-31T04:00:00.0000000Z")]
    [InlineData("time2", "2030-01-31", "2030-01-31T00:00:00.0000000Z")]
    public void A_generation_keeps_its_parser_of_times(string type, string time, string sort)
    {
        var declaration = IndexDeclaration.Decode($"a\texact\tat\t{type}")!;

        Assert.Equal(sort, FieldTerms.Of(declaration, Encoding.UTF8.GetBytes($$"""{"a":1,"at":"{{time}}"}""")).Sort);
        Assert.EndsWith(type, declaration.Encode(), StringComparison.Ordinal);
    }

    private static (ClusterState State, string? Refused) Declare(
        ClusterState state, string path, string name = "i", string bucket = "b") =>
        new BucketPatch(bucket).WithIndex(name, new IndexDeclaration(path).Encode()).ApplyTo(state, East);
}
