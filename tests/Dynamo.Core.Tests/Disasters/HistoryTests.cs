using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Planning;

namespace Dynamo.Core.Tests.Disasters;

public sealed class HistoryTests
{
    private const string Golden = "KFACPP7//////////wFQFj4EBwAAAAAAAAABQEAIAAAAAAAAAAEB";

    private static readonly History Sample = new(
        FoundingId: 20, CallsFounding: 40, [new(30, long.MaxValue), new(40, 11)], new RingRecovery(31, (2, 7)),
        new LastPlan(32, (32, 8), MayLose: true), IsRefilling: true);

    [Fact]
    public void The_setting_keeps_its_format()
    {
        Assert.Equal(new AgreedSetting("history", Golden), History.ToSetting(Sample));
        var read = History.Find([new("history", Golden)]);
        Assert.Equal(Sample.Floors.AsEnumerable(), read!.Floors);
        Assert.Equal(Sample, read with { Floors = Sample.Floors });
    }

    [Theory]
    [InlineData("")]
    [InlineData("no base64")]
    [InlineData("KFA=")]
    public void An_empty_or_malformed_setting_shows_no_history(string text)
    {
        Assert.Null(History.Find([new("history", text)]));
    }
}
