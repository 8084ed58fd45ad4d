using Dynamo.Client.Paging;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Client.Tests;

/// <summary>The bounds, limits and page tokens of queries.</summary>
public sealed class QueryInputTests
{
    private static readonly DynamoQuery All = new(new DynamoKey("c17", "shop"));
    private static readonly StorageKey Item = StorageKey.Of("shop", "c17"u8, "x"u8);
    private static readonly string Token = QueryToken.Of(Item, isDescending: false, "m"u8);

    [Fact]
    public void A_query_that_contradicts_itself_names_the_field()
    {
        (DynamoQuery Query, string Field)[] cases =
        [
            (All with { Limit = 0 }, "limit"),
            (All with { Limit = -1 }, "limit"),
            (All with { From = "a", Above = "a" }, "above"),
            (All with { To = "a", Below = "a" }, "below"),
            (All with { From = "b", To = "a" }, "from"),
            (All with { Above = "b", Below = "a", Descending = true }, "above"),
            (All with { From = new DynamoSortKey(new byte[] { 0x80 }), To = "\u007f" }, "from"),
            (new(All.Collection with { Sort = "a" }), "sort"),
        ];
        Assert.All(cases, bad => Assert.Equal(bad.Field, Assert.Throws<DynamoBadRequestException>(bad.Query.ToRange).Field));
    }

    [Fact]
    public void Bounds_and_a_prefix_select_their_intersection()
    {
        Assert.Equal("a ab b", Selected(All with { From = "", Prefix = "" }));
        Assert.Equal("a", Selected(All with { From = "a", To = "a" }));
        Assert.Equal("ab", Selected(All with { Above = "a", Below = "b", Descending = true }));
        Assert.Equal("ab", Selected(All with { Prefix = "a", Above = "a", To = "z" }));
        Assert.Equal("", Selected(All with { Above = "a", Below = "a" }));
        Assert.Equal("", Selected(All with { Prefix = "a", From = "b" }));
        Assert.Equal("", Selected(All with { To = "" }));

        static string Selected(DynamoQuery query)
        {
            var range = query.ToRange();
            return string.Join(' ', new DynamoSortKey[] { "a", "ab", "b" }.Where(sort =>
                sort.Bytes.Span.SequenceCompareTo(range.Lower) >= 0
                && (range.Upper is null || sort.Bytes.Span.SequenceCompareTo(range.Upper) < 0)));
        }
    }

    [Fact]
    public void A_token_continues_after_its_sort_key_and_never_widens_the_bounds()
    {
        Assert.Equal("m\0"u8.ToArray(), QueryToken.Resume(Token, Item, SortRange.All).Lower);
        Assert.Equal("t"u8.ToArray(), QueryToken.Resume(Token, Item, SortRange.All.AtLeast("t"u8)).Lower);
        var backwards = QueryToken.Of(Item, isDescending: true, "m"u8);
        Assert.Equal("m"u8.ToArray(), QueryToken.Resume(backwards, Item, new([], null, IsDescending: true)).Upper);
    }

    [Fact]
    public void A_token_of_another_query_is_refused()
    {
        CheckRefused(Token, StorageKey.Of("shop", "c1"u8, "x"u8), "another collection");
        CheckRefused(Token, StorageKey.Of("other", "c17"u8, "x"u8), "another collection");
        CheckRefused(QueryToken.Of(Item, isDescending: true, "m"u8), Item, "the other direction");
    }

    [Fact]
    public void A_damaged_token_is_refused()
    {
        var bytes = ContextToken.FromText(Token).ToArray();
        var flipped = Enumerable.Range(0, bytes.Length * 8).Select(bit =>
            ContextToken.ToText([.. bytes.Select((next, at) => at == bit / 8 ? (byte)(next ^ (1 << (bit % 8))) : next)]));
        var truncated = Enumerable.Range(1, Token.Length - 1).Select(length => Token[..length]);
        Assert.All([.. flipped, .. truncated, Token + "AA", "?", " ", "null", "größe"], token => CheckRefused(token, Item));
    }

    private static void CheckRefused(string token, StorageKey item, string reason = "the page token")
    {
        var refused = Assert.Throws<DynamoBadRequestException>(() => QueryToken.Resume(token, item, SortRange.All));
        Assert.Equal("after", refused.Field);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }
}
