using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>JSON nodes, read-only sets and long lists in the document codec.</summary>
public sealed class DocumentCollectionTests
{
    [Fact]
    public void An_update_of_a_json_node_keeps_the_key_that_differs_only_in_case()
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            UnknownTypeHandling = JsonUnknownTypeHandling.JsonNode,
        };
        var codec = DynamoCodec.Document<Links>(options);
        const string Stored = """{"byCode":{"aB3":1},"node":{"a":{"aB3":1}},"list":[{"aB3":1}],"untyped":{"aB3":1}}""";

        var links = codec.Decode(Encoding.UTF8.GetBytes(Stored.Replace("byCode", "BYCODE", StringComparison.Ordinal)));
        JsonNode[] objects = [links.ByCode, links.Node["a"]!, links.List[0]!, (JsonNode)links.Untyped];
        foreach (var node in objects) node["Ab3"] = 2;

        var expected = Stored.Replace("\"aB3\":1", "\"aB3\":1,\"Ab3\":2", StringComparison.Ordinal);
        Assert.Equal(expected, Encoding.UTF8.GetString(codec.Encode(links).Span));
    }

    [Fact]
    public void A_json_node_may_be_the_root_or_null_and_has_no_duplicate_keys()
    {
        var objects = DynamoCodec.Document<JsonObject>();
        var boxes = DynamoCodec.Document<Box<JsonNode?>>();

        Assert.Equal(2, objects.Decode("""{"a":1,"A":2}"""u8.ToArray()).Count);
        Assert.Throws<FormatException>(() => objects.Decode("""{"a":{"b":1,"b":2}}"""u8.ToArray()));
        Assert.Null(boxes.Decode(boxes.Encode(new(null))).Item);
    }

    [Fact]
    public void The_set_of_the_union_resolver_is_stored()
    {
        var codec = DynamoCodec.Document<IReadOnlySet<string>>();
        IReadOnlySet<string>[] sets = [new HashSet<string> { "b", "a" }, ImmutableHashSet.Create("c", "d", "a")];

        var union = ConflictResolver.Union<string>().Resolve([.. sets.Select(set => codec.Decode(codec.Encode(set)))]);

        Assert.Equal(["a", "b", "c", "d"], codec.Decode(codec.Encode(union)).Order());
    }

    [Fact]
    public void The_elements_of_a_read_only_set_are_checked_like_all_others()
    {
        var codec = DynamoCodec.Document<Box<IReadOnlySet<Currency>>>();

        var json = codec.Encode(new(new HashSet<Currency> { new("EUR") }));

        Assert.Equal("""{"item":[{"code":"EUR"}]}""", Encoding.UTF8.GetString(json.Span));
        var refusal = Assert.Throws<NotSupportedException>(DynamoCodec.Document<IReadOnlySet<IDisposable>>);
        Assert.Contains("IDisposable: cannot be created", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_only_set_is_stored_if_the_options_preserve_references()
    {
        var options = new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve };

        var codec = DynamoCodec.Document<IReadOnlySet<string>>(options);

        Assert.Equal(["a"], codec.Decode(codec.Encode(new HashSet<string> { "a" })));
    }

    [Theory]
    [InlineData(JsonNumberHandling.AllowNamedFloatingPointLiterals, double.NaN, """["NaN"]""")]
    [InlineData(JsonNumberHandling.WriteAsString, 1, """["1"]""")]
    public void A_read_only_set_follows_the_number_handling(JsonNumberHandling handling, double number, string json)
    {
        var codec = DynamoCodec.Document<IReadOnlySet<double>>(new JsonSerializerOptions { NumberHandling = handling });

        Assert.Equal(json, Encoding.UTF8.GetString(codec.Encode(new HashSet<double> { number }).Span));
    }

    [Fact]
    public void A_read_only_set_keeps_the_discriminator_that_a_resolver_gives_it()
    {
        var resolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(contract =>
        {
            if (contract.Type != typeof(IReadOnlySet<int>)) return;
            contract.PolymorphismOptions = new() { DerivedTypes = { new(typeof(HashSet<int>), "hash") } };
        });
        var codec = DynamoCodec.Document<IReadOnlySet<int>>(new JsonSerializerOptions { TypeInfoResolver = resolver });
        var stored = """{"$type":"hash","$values":[3,1]}"""u8.ToArray();

        Assert.Equal(stored, codec.Encode(codec.Decode(stored)).ToArray());
    }

    [Fact]
    public void Rows_that_share_an_object_cost_about_as_much_as_rows_that_do_not()
    {
        const int Rows = 60_000;
        // A quadratic check takes over fifty times as long.
        const int MaxRatio = 10;
        var euro = new Currency("EUR");

        var apart = FastestWrite([.. Enumerable.Range(0, Rows).Select(_ => new Box<Currency>(new("EUR")))]);
        var shared = FastestWrite([.. Enumerable.Range(0, Rows).Select(_ => new Box<Currency>(euro))]);

        Assert.InRange(shared / apart, 0, MaxRatio);
    }

    private static TimeSpan FastestWrite(List<Box<Currency>> rows) => Enumerable.Range(0, 3).Min(_ =>
    {
        var start = Stopwatch.GetTimestamp();
        DynamoCodec.Document<List<Box<Currency>>>().Encode(rows);
        return Stopwatch.GetElapsedTime(start);
    });

    private sealed record Box<T>(T Item);

    private sealed record Currency(string Code);

    private sealed record Links(JsonObject ByCode, JsonNode Node, JsonArray List, object Untyped);
}
