namespace Dynamo.Client.Tests;

public sealed class SortBoundsTests
{
    private const string Time = "2030-01-15T08:00:00.0000000Z";

    [Theory]
    [InlineData(Time, Time)]
    [InlineData(Time, "2030")]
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
    [InlineData("2030-01", "90d")]
    [InlineData("p1000", "q")]
    public void A_bound_fits_if_it_begins_the_encoding_or_the_items_have_none(string stored, string bound) =>
        Assert.Empty(SortBounds.Mismatches(new(new("k")) { Below = bound }, stored));

    [Theory]
    [InlineData(Time, "90d", 0, "time")]
    [InlineData(Time, "90", 0, "time")]
    [InlineData(Time, "1900000000", 0, "time")]
    [InlineData(Time, "2030-1", 0, "time")]
    [InlineData(Time, "2030-4-1", 0, "time")]
    [InlineData(Time, "2030-04-01 09:30", 0, "time")]
    [InlineData(Time, "2030-04-01T09:30:00+02:00", 0, "time")]
    [InlineData(Time, "Mon Apr  1 00:00:00 UTC 2030", 0, "time")]
    [InlineData(Time, "p5001", 0, "time")]
    [InlineData("2030-01-15", "90d", 0, "date")]
    [InlineData("2030-01-15T08:00:00Z", "27", 0, "date")]
    [InlineData("2030-01-15 08:00", "Mon Apr  1 00:00:00 UTC 2030", 0, "date")]
    [InlineData("p5001", "27", 0, "number")]
    [InlineData("o", "now", 0, "number")]
    [InlineData("n4998~", Time, 0, "number")]
    [InlineData("new!20york p5001", "new!20york 27", 1, "number")]
    public void Any_other_bound_is_a_mismatch(string stored, string bound, int part, string encoding) => Assert.Equal(
        [new BoundMismatch("above", part, encoding)], SortBounds.Mismatches(new(new("k")) { Above = bound }, stored));
}
