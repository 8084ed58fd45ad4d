using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The nodes of a model are case-sensitive, and those that an application's converter reads are not.</summary>
public sealed class DocumentNodeTests
{
    private interface IPrice
    {
        int Amount { get; init; }
    }

    [Fact]
    public void A_converter_finds_keys_in_any_case_wherever_it_is_declared()
    {
        var codec = DynamoCodec.Document<Offer>(new JsonSerializerOptions { Converters = { new Converter<Fee>() } });
        const string Stored = """
            {"ofOptions":[{"amount":1}],"ofType":{"amount":2},"ofMember":{"amount":3},"ofNullable":{"amount":4},
            "ofFactory":{"amount":5},"nodes":[{"aB3":1,"Ab3":2}]}
            """;

        var offer = codec.Decode(Encoding.UTF8.GetBytes(Stored));

        IPrice?[] prices = [offer.OfOptions.Single(), offer.OfType, offer.OfMember, offer.OfNullable, offer.OfFactory];
        Assert.Equal([1, 2, 3, 4, 5], prices.Select(price => price!.Amount));
        Assert.Null(offer.Nodes.Single()["ab3"]);
        Assert.Equal(Stored.ReplaceLineEndings(""), Encoding.UTF8.GetString(codec.Encode(offer).Span));
    }

    [Fact]
    public void The_converter_of_a_struct_reads_null_and_dictionary_keys()
    {
        var codec = DynamoCodec.Document<Dictionary<Tax, Tax>>();

        var entry = Assert.Single(codec.Decode("""{"7":null}"""u8.ToArray()));

        Assert.Equal((7, 0), (entry.Key.Amount, entry.Value.Amount));
    }

    [Fact]
    public void An_object_member_keeps_its_number_handling_if_it_is_read_as_a_node()
    {
        var options = new JsonSerializerOptions { UnknownTypeHandling = JsonUnknownTypeHandling.JsonNode };

        var json = DynamoCodec.Document<Counted>(options).Encode(new(5));

        Assert.Equal("""{"count":5,"text":"5"}""", Encoding.UTF8.GetString(json.Span));
    }

    [Theory]
    [InlineData("status", "Status")]
    [InlineData("statusOfTheLastDelivery", "StatusOfTheLastDelivery")]
    public void The_error_of_a_read_names_both_keys_that_differ_only_by_case(string stored, string added)
    {
        var json = Encoding.UTF8.GetBytes($$"""[{"links":{"aB3":1,"Ab3":2},"{{stored}}":1,"{{added}}":2}]""");
        var withoutLinks = Encoding.UTF8.GetBytes($$"""{"{{stored}}":1,"{{added}}":2}""");

        FormatException[] errors =
        [
            Assert.Throws<FormatException>(() => DynamoCodec.Document<List<Parcel>>().Decode(json)),
            Assert.Throws<FormatException>(() => DynamoCodec.Document<Parcel>().Decode(withoutLinks)),
        ];

        Assert.All(errors, error => Assert.Contains($"'{stored}' and '{added}'", error.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"links":{"aB3":1,"Ab3":2},"status":1,"status":2}""")]
    [InlineData("""{"links":{"aB3":1,"Ab3":2},"status":"new"}""")]
    [InlineData("""{"status":1,"Status":2,""")]
    public void The_keys_of_a_node_are_not_blamed_for_another_fault(string json)
    {
        var error = Assert.Throws<FormatException>(() => DynamoCodec.Document<Parcel>().Decode(Encoding.UTF8.GetBytes(json)));

        Assert.DoesNotContain("only by case", error.Message, StringComparison.Ordinal);
    }

    private sealed record Parcel(JsonObject? Links = null, int Status = 0, int StatusOfTheLastDelivery = 0);

    private readonly record struct Fee(int Amount) : IPrice;

    [JsonConverter(typeof(Converter<Tax>))]
    private readonly record struct Tax(int Amount) : IPrice;

    private readonly record struct Tip(int Amount) : IPrice;

    private sealed record Offer(
        List<Fee?> OfOptions,
        Tax OfType,
        [property: JsonConverter(typeof(Converter<Tip>))] Tip OfMember,
        [property: JsonConverter(typeof(Converter<Tip>))] Tip? OfNullable,
        [property: JsonConverter(typeof(TipFactory))] Tip OfFactory,
        List<JsonObject> Nodes);

    private sealed record Counted(int Count)
    {
        [Derived]
        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public object Text => Count;
    }

    private sealed class Converter<T> : JsonConverter<T>
        where T : IPrice, new()
    {
        public JsonSerializerOptions? Kept { get; init; }

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var node = JsonSerializer.Deserialize<JsonObject>(ref reader, Kept ?? options);
            return new() { Amount = (int?)node?[nameof(IPrice.Amount)] ?? 0 };
        }

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new() { Amount = JsonSerializer.Deserialize<int>(reader.ValueSpan, options) };

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new { value.Amount }, options);
    }

    private sealed class TipFactory : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(Tip);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            new Converter<Tip> { Kept = options };
    }
}
