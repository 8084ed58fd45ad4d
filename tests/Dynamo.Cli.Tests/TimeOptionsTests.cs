using Dynamo.Cli.Options;

namespace Dynamo.Cli.Tests;

public sealed class TimeOptionsTests
{
    [Theory]
    [InlineData("dd.mm.yy", "dd.MM.yy")]
    [InlineData("d-mmm-yy", "d-MMM-yy")]
    [InlineData("yyyymmddhhmmss", "yyyyMMddHHmmss")]
    [InlineData("yyyy-mm-dd HH:MM", "yyyy-MM-dd HH:mm")]
    [InlineData("yyyy-MM-dd hh:mm", "yyyy-MM-dd HH:mm")]
    [InlineData("hh:mm mm/dd/yyyy", "HH:mm MM/dd/yyyy")]
    [InlineData("m/d/yy h:mm AM/PM", "M/d/yy h:mm tt")]
    [InlineData("MM/DD/YY HH:MM:SS AM/PM", "MM/dd/yy hh:mm:ss tt")]
    [InlineData("DD-Mon-YYYY HH24:MI:SS", "dd-MMM-yyyy HH:mm:ss")]
    [InlineData("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", "yyyy-MM-dd'T'HH:mm:ss.fffK")]
    [InlineData("MMM d, yyyy 'at' h:mm a", "MMM d, yyyy 'at' h:mm tt")]
    [InlineData("%d/%b/%Y:%T %z", "dd/MMM/yyyy:HH:mm:ss K")]
    public void A_format_of_another_notation_is_refused_with_its_spelling(string format, string right)
    {
        Assert.Contains($"write '{right}'", TimeSyntax.FaultOf(format), StringComparison.Ordinal);
        Assert.Null(TimeSyntax.FaultOf(right));
    }

    [Theory]
    [InlineData("", "is not dmy")]
    [InlineData("ymd", "is not dmy")]
    [InlineData("dd.MM 'yy'", "is not dmy")]
    [InlineData("%Y-%j", "is not dmy")]
    [InlineData("yyyy-dd", "lacks the month")]
    [InlineData("yyyy-MM ddd HH", "lacks the day")]
    [InlineData("yyyy-MM-dd mm:ss", "lacks the hour")]
    [InlineData("yyyy-MM-dd HH:ss", "lacks the minute")]
    [InlineData("yyyy-MM-dd'T", "unclosed quote")]
    [InlineData(@"yyyy\", "backslash")]
    public void An_incomplete_format_is_refused(string format, string fault) =>
        Assert.Contains(fault, TimeSyntax.FaultOf(format), StringComparison.Ordinal);

    [Theory]
    [InlineData("yyyy", "2030", "2030-01-01T00:00:00")]
    [InlineData("HH MM/dd/yyyy", "12 03/15/2030", "2030-03-15T12:00:00")]
    [InlineData("yyyy/MM/yyyyMMdd", "2030/03/20300315", "2030-03-15T00:00:00")]
    [InlineData("yyyy.MM.ddDHH:mm:ss EST", "2030.03.15D12:30:01 EST", "2030-03-15T12:30:01")]
    [InlineData("ddd, d MMM yyyy HH GMT", "Fri, 15 Mar 2030 12 GMT", "2030-03-15T12:00:00")]
    [InlineData(@"d.M.yy 'um' H\hmm", "15.3.30 um 12h30", "2030-03-15T12:30:00")]
    public void An_unusual_format_that_means_what_it_says_is_accepted(string format, string text, string time)
    {
        Assert.Null(TimeSyntax.FaultOf(format));
        Assert.Equal(time, $"{new TimeSyntax(Format: format).Parse(text):s}");
    }

    [Theory]
    [InlineData("Europe/Dublin", "2024-03-31 01:30", "")]
    [InlineData("Europe/Dublin", "2024-10-27 01:30", "2024-10-27T01:30:00")]
    [InlineData("Africa/Casablanca", "2024-04-14 02:30", "")]
    [InlineData("America/Asuncion", "2024-10-06 00:30", "")]
    [InlineData("Pacific/Apia", "2011-12-30 12:00", "")]
    [InlineData("europe/berlin", "2024-07-01 12:00", "2024-07-01T10:00:00")]
    [InlineData("W. Europe Standard Time", "2024-07-01 12:00", "2024-07-01T10:00:00")]
    [InlineData("-03:30", "2024-07-01 12:00", "2024-07-01T15:30:00")]
    [InlineData("Asia/Tokyo", "0001-01-01 00:00", "0001-01-01T00:00:00")]
    [InlineData("America/New_York", "9999-12-31 23:00", "9999-12-31T23:59:59")]
    public void A_local_time_follows_the_zone_database(string zone, string local, string utc)
    {
        var rules = Assert.IsType<ZoneRules>(ZoneRules.Named(zone));
        Assert.Equal(utc, $"{new TimeSyntax(rules).Parse(local):s}");
    }

    [Theory]
    [InlineData("")]
    [InlineData("Europe")]
    [InlineData("Mars/Olympus")]
    [InlineData("+25:00")]
    public void Other_names_are_no_zones(string name) => Assert.Null(ZoneRules.Named(name));
}
