using Dynamo.Client.Paging;

namespace Dynamo.Client.Tests;

public sealed class SortBoundsTests
{
    private const string Time = "2030-01-15T08:00:00.0000000Z";
    private static readonly DynamoQuery All = new(new("k"));

    [Theory]
    [InlineData(Time, Time)]
    [InlineData(Time, "2030-")]
    [InlineData(Time, "2030-04")]
    [InlineData(Time, "2030-04-01T")]
    [InlineData(Time, "2030-04-01T09:30:00.5")]
    [InlineData(Time + " p5007", Time + "!")]
    [InlineData(Time + " p5007", Time + " ")]
    [InlineData("p5001", "p50127")]
    [InlineData("p5001", "n4998~")]
    [InlineData("n4998~", "o")]
    [InlineData("o", "p")]
    [InlineData("bob p5001", "carl")]
    [InlineData("2030-01-15", "2030-04")]
    [InlineData("2030-01-15T08:00:00Z", "2030-04-01T09:30+02:00")]
    [InlineData("2030-01", "2030-")]
    [InlineData("2030/01/05 09:30", "2030/02")]
    [InlineData("1234-56", "90d")]
    [InlineData("p1000", "q")]
    public void A_bound_fits_if_it_begins_the_encoding_or_the_items_have_none(string stored, string bound)
    {
        Assert.Null(SortBounds.Judge(All with { Below = bound }, stored, isDelete: true));
        Assert.Null(SortBounds.Judge(All with { Below = bound }, stored, isDelete: false));
    }

    [Theory]
    [InlineData(Time, "90d", 0, "NoTime")]
    [InlineData(Time, "90", 0, "NoTime")]
    [InlineData(Time, "3600", 0, "NoTime")]
    [InlineData(Time, "1900000000", 0, "NoTime")]
    [InlineData(Time, "2030-1", 0, "NoTime")]
    [InlineData(Time, "2030-4-1", 0, "NoTime")]
    [InlineData(Time, "2030-04-01 09:30", 0, "NoTime")]
    [InlineData(Time, "2030-04-01T09:30:00Z", 0, "NoTime")]
    [InlineData(Time, "2030-04-01T09:30:00+02:00", 0, "NoTime")]
    [InlineData(Time, "Mon Apr  1 00:00:00 UTC 2030", 0, "NoTime")]
    [InlineData(Time, "p5001", 0, "NoTime")]
    [InlineData("p5001", "27", 0, "NoNumber")]
    [InlineData("o", "now", 0, "NoNumber")]
    [InlineData("n4998~", Time, 0, "NoNumber")]
    [InlineData("new!20york p5001", "new!20york 27", 1, "NoNumber")]
    public void An_encoded_item_refuses_any_other_bound(string stored, string bound, int part, string fault)
    {
        var query = All with { From = bound };
        var expected = new BoundMismatch("from", part, Enum.Parse<BoundFault>(fault));

        Assert.Equal(expected, SortBounds.Judge(query, stored, isDelete: false));
        Assert.Equal(expected, SortBounds.Judge(query, stored, isDelete: true));
        Assert.Null(SortBounds.Judge(query with { BoundsAreText = true }, stored, isDelete: false));
        Assert.Equal(expected, SortBounds.Judge(query with { BoundsAreText = true }, stored, isDelete: true));
    }

    [Theory]
    [InlineData("2030-01-15", "90d", "NoDate")]
    [InlineData("2030-01-15", "3600", "NoDate")]
    [InlineData("2030-01", "3600", "NoDate")]
    [InlineData("2030/01/05 09:30", "3600", "NoDate")]
    [InlineData("2030/01/05 09:30", "2030-02", "NoDate")]
    [InlineData("2030-01-15T08:00:00Z", "27", "NoDate")]
    [InlineData("2030-01-15 08:00", "Mon Apr  1 00:00:00 UTC 2030", "NoDate")]
    [InlineData("2030-01-15", Time, "PlainItems")]
    [InlineData("1893456000", Time, "PlainItems")]
    [InlineData("2893456000", Time, "PlainItems")]
    [InlineData("0100", "p50112", "PlainItems")]
    [InlineData("#profile", Time, "TextInRange")]
    public void Text_refuses_only_a_delete(string stored, string bound, string fault)
    {
        var query = All with { Below = bound };

        Assert.Equal(Enum.Parse<BoundFault>(fault), SortBounds.Judge(query, stored, isDelete: true)?.Fault);
        Assert.Null(SortBounds.Judge(query, stored, isDelete: false));
    }

    [Fact]
    public void The_beginning_of_a_time_cannot_stand_for_that_time()
    {
        Assert.Equal("to", SortBounds.Judge(All with { To = "2030-01-15" }, Time, isDelete: false)?.Field);
        Assert.Equal("above", SortBounds.Judge(All with { Above = "2030-01-15" }, Time, isDelete: true)?.Field);
    }

    [Fact]
    public void Text_outside_the_bounds_does_not_stop_a_delete() =>
        Assert.Null(SortBounds.Judge(All with { From = Time }, "#profile", isDelete: true));

    [Fact]
    public void Text_that_looks_like_an_encoded_number_can_bound_a_delete_of_text()
    {
        var query = All with { Below = "o" };

        Assert.Contains(
            nameof(DynamoQuery.BoundsAreText),
            Assert.Throws<DynamoBadRequestException>(() => SortBounds.Require(query, "nina", isDelete: true)).Message);
        Assert.Null(SortBounds.Judge(query with { BoundsAreText = true }, "nina", isDelete: true));
    }
}
