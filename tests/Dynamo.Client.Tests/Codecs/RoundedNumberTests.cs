using System.Numerics;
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
    [InlineData("""{"level":9007199254740993}""", "9007199254740993 of the field 'level'")]
    [InlineData("""{"level":"9007199254740993"}""", "9007199254740993 of the field 'level'")]
    [InlineData("""{"level":0.1234567890123456789}""", "0.1234567890123456789 of the field 'level'")]
    [InlineData("""{"samples":[1,null,0.123456789]}""", "0.123456789 of the field 'samples'")]
    [InlineData("""{"parts":{"a":{"level":1.0e-400}}}""", "1.0e-400 of the field 'level'")]
    [InlineData("""{"cost":0.123456789012345678901234567891}""", "0.123456789012345678901234567891 of the field 'cost'")]
    [InlineData("""{"gauge":{"$type":"analog","value":9007199254740993}}""", "9007199254740993 of the field 'value'")]
    [InlineData("""{"level":9007199254740993,"note":"9007199254740993"}""", "9007199254740993 of the field 'level'")]
    [InlineData("""{"level":1.00000000000000000001,"cost":1}""", "1.00000000000000000001 of the field 'level'")]
    [InlineData("""{"samples":[20,20.0000005]}""", "20.0000005 of the field 'samples'")]
    [InlineData("""{"parts":{"\u0061":{"level":9007199254740993}}}""", "9007199254740993 of the field 'level'")]
    [InlineData("""{"counts":{"9007199254740993":1}}""", "9007199254740993 of the field 'counts'")]
    [InlineData("""{"cost":1.2345678901234567e-25}""", "1.2345678901234567e-25 of the field 'cost'")]
    [InlineData("""{"cost":1e-30}""", "1e-30 of the field 'cost'")]
    [InlineData("""{"marks":[9007199254740993,9007199254740992]}""", "9007199254740993 of the field 'marks'")]
    [InlineData("""{"cost":5.551115123125783e-17}""", "5.551115123125783e-17 of the field 'cost'")]
    [InlineData("""{"samples":[1073741824]}""", "1073741824 of the field 'samples'")]
    [InlineData("""{"level":9007199791611905}""", "9007199791611905 of the field 'level'")]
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
    [InlineData("""{"level":0.6,"half":0.30000000000000004}""")]
    [InlineData("""{"level":0e99999999999}""")]
    [InlineData("""{"level":1e-30,"cost":1e-20,"samples":[0,1e-30,2e-30]}""")]
    [InlineData("""{"marks":[0.1234567,0.1234567,0.10000000000000001,0.1]}""")]
    [InlineData("""{"gauge":{"$type":"digital","value":9007199254740993}}""")]
    public async Task Another_spelling_a_derived_member_and_an_unknown_field_are_no_loss(string stored)
    {
        await node.Client.OverwriteAsync(new(_key, Readings.Name), Encoding.UTF8.GetBytes(stored));

        Assert.Equal("seen", (await Readings.UpdateAsync(_key, Noted)).Value!.Note);
    }

    [Theory]
    [InlineData("""{"level":9007199254740993}""")]
    [InlineData("""{"level":1.00000000000000000001,"cost":0}""")]
    [InlineData("""{"level":0.1000000001000000000001,"parts":{"a":{"level":0.10000000000000001}}}""")]
    public async Task An_update_may_replace_such_a_number(string stored)
    {
        await node.Client.OverwriteAsync(new(_key, Readings.Name), Encoding.UTF8.GetBytes(stored));

        Assert.Equal(2, (await Readings.UpdateAsync(_key, reading => reading! with { Level = 2, Cost = 1 })).Value!.Level);
    }

    [Theory]
    [InlineData("1", "2")]
    [InlineData("café", "thé")]
    public async Task A_change_of_an_equal_neighbour_does_not_hide_a_rounding(string kept, string changed)
    {
        var stored = $$"""{"{{kept}}":9007199254740993,"{{changed}}":9007199254740992}""";

        await AssertRefusedAsync<Dictionary<string, double>>(stored, numbers => new(numbers!) { [changed] = 5 });
    }

    [Theory]
    [InlineData("[1799432240.0999999,1799432241.5]")]
    [InlineData("[1799432240.123456789012,1799432241.5]")]
    public async Task An_update_may_remove_a_long_number_beside_a_similar_one(string stored) =>
        Assert.Equal(1799432241.5, Assert.Single(await UpdatedAsync<double[]>(stored, times => times![1..])));

    [Fact]
    public async Task An_update_may_remove_a_tiny_number_beside_zero() =>
        Assert.Equal(0m, Assert.Single(await UpdatedAsync<decimal[]>("[5.551115123125783e-17,0]", costs => costs![1..])));

    [Fact]
    public async Task An_update_may_remove_a_number_that_a_set_had_twice()
    {
        const string Stored = "[1799432240001,1799432240001,1799432240002]";

        var marks = await UpdatedAsync<HashSet<double>>(Stored, marks => [.. marks!.Where(mark => mark != 1799432240001)]);

        Assert.Equal(1799432240002, Assert.Single(marks));
    }

    [Fact]
    public Task A_model_whose_only_fractions_are_keys_is_checked_too() =>
        AssertRefusedAsync<Dictionary<double, int>>("""{"9007199254740993":1}""", counts => new(counts!) { [1] = 5 });

    [Fact]
    public async Task Every_numeric_type_is_checked_at_its_own_precision()
    {
        await AssertRoundsAsync<Half>(kept: "0.125", rounded: "2049");
        await AssertRoundsAsync<Decimal32>(kept: "1234567", rounded: "1.00000049");
        await AssertRoundsAsync<Decimal64>(kept: "12345678901234.56", rounded: "12345678901234567.89");
        await AssertRoundsAsync<Decimal128?>(kept: "0.1234567890123456789", rounded: "0.1234567890123456789012345678901234567891");

        async Task AssertRoundsAsync<T>(string kept, string rounded)
        {
            await UpdatedAsync<T[]>($"[{kept}]", numbers => numbers!);
            await AssertRefusedAsync<T[]>($"[{rounded}]", numbers => numbers!, rounded);
        }
    }

    [Fact]
    public async Task A_number_does_not_become_an_infinity()
    {
        var codec = DynamoCodec.Document<float[]>(new() { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals });

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => UpdatedAsync("[1,1e39]", numbers => numbers!, codec));

        Assert.Contains("would round the stored number 1e39", refusal.Message, StringComparison.Ordinal);
        await UpdatedAsync("""["Infinity","NaN",0.10000000000000001]""", numbers => numbers!, codec);
    }

    [Fact]
    public async Task A_migration_of_a_name_does_not_round_its_number()
    {
        var codec = DynamoCodec.Document<Reading>().AllowRespelling();

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(
            () => UpdatedAsync("""{"Level":0.1234567890123456789}""", Noted, codec));

        Assert.Contains("0.1234567890123456789 of the field 'Level'", refusal.Message, StringComparison.Ordinal);
    }

    private async Task<T> UpdatedAsync<T>(string stored, Func<T?, T> change, IDynamoCodec<T>? codec = null)
    {
        var bucket = node.Client.Bucket("readings", codec ?? DynamoCodec.Document<T>());
        await node.Client.OverwriteAsync(new(_key, bucket.Name), Encoding.UTF8.GetBytes(stored));
        return (await bucket.UpdateAsync(_key, change)).Value!;
    }

    private async Task AssertRefusedAsync<T>(string stored, Func<T?, T> change, string number = "9007199254740993")
    {
        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => UpdatedAsync(stored, change));

        Assert.Contains($"would round the stored number {number}", refusal.Message, StringComparison.Ordinal);
    }

    private static Reading Noted(Reading? reading) => reading! with { Note = "seen" };

    [JsonDerivedType(typeof(Analog), "analog")]
    [JsonDerivedType(typeof(Digital), "digital")]
    private abstract record Gauge;

    private sealed record Analog(double Value) : Gauge;

    private sealed record Digital([property: JsonConverter(typeof(LongConverter))] long Value) : Gauge;

    private sealed class LongConverter : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetInt64();

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }

    private sealed record Reading(
        string Note = "", double Level = 0, float?[]? Samples = null, Dictionary<string, Reading>? Parts = null,
        decimal Cost = 0, Gauge? Gauge = null, Dictionary<double, int>? Counts = null, HashSet<double>? Marks = null)
    {
        [Derived]
        public double Half => Level / 2;

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Other { get; set; } = [];
    }
}
