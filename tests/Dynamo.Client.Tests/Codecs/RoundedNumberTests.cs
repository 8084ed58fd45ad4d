using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>An update does not round a number that another program has stored.</summary>
public sealed class RoundedNumberTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _key = $"{Guid.NewGuid()}";

    private DynamoBucket<Reading> Readings => node.Client.Bucket("readings", DynamoCodec.Document<Reading>());

    [Theory]
    [InlineData("""{"level":9007199254740993}""", "9007199254740993 at $.level")]
    [InlineData("""{"Level":0.1234567890123456789}""", "0.1234567890123456789 at $.Level")]
    [InlineData("""{"samples":[1,null,0.123456789]}""", "0.123456789 at $.samples[2]")]
    [InlineData("""{"parts":{"a":{"level":1e-400}}}""", "1e-400 at $.parts.a.level")]
    public async Task An_update_that_would_round_a_number_is_refused(string stored, string place)
    {
        await node.Client.OverwriteAsync(new(_key, Readings.Name), Encoding.UTF8.GetBytes(stored));

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => Readings.UpdateAsync(_key, Noted));

        Assert.Contains(place, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(stored, Encoding.UTF8.GetString((await node.Client.GetAsync(new(_key, Readings.Name))).Values[0].Span));
        Assert.True((await Readings.GetAsync(_key)).IsFound);
    }

    [Theory]
    [InlineData("""{"level":0.10000000000000001}""")]
    [InlineData("\uFEFF{\"level\":2.500e3}")]
    [InlineData("""{"level":-0.0,"samples":[0.1,0.100000001,0.10000000149011612]}""")]
    [InlineData("""{"half":0.1234567890123456789,"other":0.1234567890123456789}""")]
    public async Task Another_spelling_a_derived_member_and_an_unknown_field_are_no_loss(string stored)
    {
        await node.Client.OverwriteAsync(new(_key, Readings.Name), Encoding.UTF8.GetBytes(stored));

        Assert.Equal("seen", (await Readings.UpdateAsync(_key, Noted)).Value!.Note);
    }

    private static Reading Noted(Reading? reading) => reading! with { Note = "seen" };

    private sealed record Reading(
        string Note = "", double Level = 0, float?[]? Samples = null, Dictionary<string, Reading>? Parts = null)
    {
        [Derived]
        public double Half => Level / 2;

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Other { get; set; } = [];
    }
}
