using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Tests;

/// <summary>Times and numbers as people write them become the right sort key, or a message names the option.</summary>
public sealed class ImportSortTests
{
    [Theory]
    [InlineData("2019-03-23 20:21:09", null, "2019-03-23T20:21:09.0000000Z", "--time-zone")]
    [InlineData("2001/01/01 06:55", null, "2001-01-01T06:55:00.0000000Z", "--time-zone")]
    [InlineData("Jan 1 2000", null, "2000-01-01T00:00:00.0000000Z", null)]
    [InlineData("2 January 2000 6:05 PM +01:00", null, "2000-01-02T17:05:00.0000000Z", null)]
    [InlineData("Sat, 01 Jan 2000 06:55:00 GMT", null, "2000-01-01T06:55:00.0000000Z", null)]
    [InlineData("2000-01-01 06:55:00 UTC", null, "2000-01-01T06:55:00.0000000Z", null)]
    [InlineData("20300131", null, "2030-01-31T00:00:00.0000000Z", null)]
    [InlineData("1.2.2030", null, "2030-02-01T00:00:00.0000000Z", null)]
    [InlineData("1/2/2030", "dmy", "2030-02-01T00:00:00.0000000Z", null)]
    [InlineData("1/2/2030 9:30Z", "mdy", "2030-01-02T09:30:00.0000000Z", null)]
    [InlineData("31.01.30", "dd.MM.yy", "2030-01-31T00:00:00.0000000Z", null)]
    [InlineData("1517966773840", null, "2018-02-07T01:26:13.8400000Z", "unix-ms")]
    [InlineData("1517966773.84", null, "2018-02-07T01:26:13.8400000Z", "unix-s")]
    [InlineData("-1500", "unix-ms", "1969-12-31T23:59:58.5000000Z", null)]
    [InlineData("2030-01-31T09:30:59.999999999Z", null, "2030-01-31T09:30:59.9999999Z", "7 digits")]
    public void A_time_is_read_and_each_assumption_is_reported_once(string cell, string? format, string key, string? notice)
    {
        var (rows, notices) = Import($"k;s\na;{cell}\nb;{cell}", new SortField("s", SortType.Time) { Times = new(null, format) });
        Assert.Equal([key, key], rows);
        if (notice is null) Assert.Empty(notices);
        else Assert.Contains(notice, Assert.Single(notices), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("01/02/2030", "--time-format dmy or mdy")]
    [InlineData("31/01/2030", "--time-format dmy or mdy")]
    [InlineData("01/02/03", "--time-format")]
    [InlineData("Jan 1", "--time-format")]
    [InlineData("09:30", "--time-format")]
    [InlineData("2030.5", "--time-format")]
    [InlineData("2030-01-31 09:30 EST", "--time-format")]
    [InlineData("1517966773\na;1517966773840", "--time-format")]
    public void An_ambiguous_time_is_a_bad_record(string cell, string advice) =>
        Assert.EndsWith(advice, Import($"k;s\na;{cell}", new SortField("s", SortType.Time)).Rows[^1], StringComparison.Ordinal);

    [Fact]
    public void A_zone_applies_to_the_times_that_name_none()
    {
        var berlin = new SortField("s", SortType.Time) { Times = new(ZoneRules.Named("Europe/Berlin")) };
        var (rows, notices) =
            Import("k,s\na,2024-07-01\na,2024-07-01 12:00Z\na,2024-10-27 02:30\na,2024-03-31 02:30", berlin);
        Assert.Equal(["2024-06-30T22:00", "2024-07-01T12:00", "2024-10-27T01:30"], rows[..3].Select(key => key[..16]));
        Assert.EndsWith("does not exist in --time-zone", rows[3], StringComparison.Ordinal);
        Assert.Contains("occurs twice", Assert.Single(notices), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.001", ',', "1001")]
    [InlineData("1,001", ',', "1.001")]
    [InlineData("-1.234.567,5", ',', "-1234567.5")]
    [InlineData("1 234,5", ',', "1234.5")]
    [InlineData("1,234.567", '.', "1234.567")]
    [InlineData("1.001", '.', "1.001")]
    [InlineData("1,234,567", '.', "1234567")]
    [InlineData("1.5", ',', null)]
    [InlineData("1,5", '.', null)]
    public void A_decimal_separator_allows_groups(string cell, char point, string? number)
    {
        var (rows, notices) = Import($"k;s\na;{cell}", new SortField("s", SortType.Number) { DecimalSeparator = point });
        Assert.StartsWith(number is null ? "the sort field" : $"{DynamoSortKey.ParseNumber(number)}", rows[0], StringComparison.Ordinal);
        Assert.Empty(notices);
    }

    [Theory]
    [InlineData("k;s\na;999\na;1.001\na;10.300", "Number", "--decimal-separator ,")]
    [InlineData("k,s\na,09\na,10\na,100", null, "--sort-type number")]
    [InlineData("{\"k\":1,\"s\":9}\n{\"k\":1,\"s\":\"10\"}\n{\"k\":1,\"s\":11}", null, "--sort-type")]
    [InlineData("k,s\na,Dune\na,May 2020\na,Zed", null, "the records before it")]
    [InlineData("k,s\na,09\na,10\na,x", null, null)]
    [InlineData("k,s\na,2030-01-31\na,2030-02-01", null, null)]
    [InlineData("k,s\na,1.2.30\na,2030-01-31#7\na,May", null, null)]
    public void An_order_that_may_surprise_is_imported_with_a_notice(string file, string? type, string? advice)
    {
        var (rows, notices) = Import(file, new SortField("s", type is null ? null : Enum.Parse<SortType>(type)));
        Assert.DoesNotContain(rows, row => row.StartsWith("the ", StringComparison.Ordinal));
        if (advice is null) Assert.Empty(notices);
        else Assert.EndsWith(advice, Assert.Single(notices), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("k,s\na,9", "number")]
    [InlineData("k,s\na,0.5", "number")]
    [InlineData("k,s\na,\na,9", "number")]
    [InlineData("{\"k\":1,\"s\":\"-9\"}", "number")]
    [InlineData("k,s\na,Jan 1 2000", "time")]
    [InlineData("k,s\na,01/02/2030", "time")]
    [InlineData("k,s\na,2030-1-5", "time")]
    [InlineData("k,s\na,2030-03-04T09:00:00Z", "time")]
    [InlineData("{\"k\":1,\"s\":\"2030-03-04T09:00:00.25Z\"}", "time")]
    [InlineData("k,s\na,2030-10-27T02:45:00+02:00", "time")]
    [InlineData("k,s\na,2030-01-31 09:30 AM", "time")]
    [InlineData("k,s\na,2030-01-31 9:30", "time")]
    [InlineData("k,s\na,2030-01-31 09:30 EST", "time")]
    [InlineData("k,s\na,1/31/30", "time")]
    [InlineData("k,s\na,31/Jan/2030:09:30:00 +0000", "time")]
    [InlineData("k,s\na,31-Jan-30", "time")]
    [InlineData("k,s\na,31.01.30", "time")]
    [InlineData("k,s\na,Fri Feb  1 09:30:00 UTC 2030", "time")]
    [InlineData("k,s\na,9:30 AM", "time")]
    [InlineData("k,s\na,2030-10-25\na,2030-11-3", "time")]
    [InlineData("k,s\na,unknown\na,2030-11-03T09:00Z", "time")]
    public void A_sort_field_that_text_would_misorder_needs_a_type(string file, string type)
    {
        var refusal = Assert.Throws<InvalidDataException>(() => Import(file, new SortField("s")));

        Assert.Contains($"--sort-type {type}", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Import(file, new SortField("s", SortType.Text)).Notices);
    }

    [Fact]
    public void Several_fields_make_a_tuple_that_is_shown_decoded()
    {
        var key = Import("k,t,id,n\na,2030-01-31,new york,12", new("t", SortType.Time), new("id"), new("n", SortType.Number)).Rows[0];
        Assert.Equal("2030-01-31T00:00:00.0000000Z new!20york p50112", key);
        Assert.Equal("2030-01-31T00:00:00.0000000Z new york p50112", SortSyntax.Show(key, [SortType.Time]));
        Assert.EndsWith("york 12", SortSyntax.Show(key, [SortType.Time, SortType.Text, SortType.Number]), StringComparison.Ordinal);
        Assert.StartsWith("0x32", SortSyntax.Show(key, [SortType.Number]), StringComparison.Ordinal);
    }

    private static (string[] Rows, List<string> Notices) Import(string file, params SortField[] sort)
    {
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(file)));
        var notices = new List<string>();
        var rows = new RecordReader(input, new FileLayout("k") { Sort = sort }, notices.Add).Read();
        return ([.. rows.Select(row => row.Error ?? $"{row.Record!.Key.Sort}")], notices);
    }
}
