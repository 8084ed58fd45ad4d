using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>Each refusal of the document codec names a cure that loses no stored data.</summary>
public sealed class DocumentCureTests
{
    private const string Ignore = "[JsonIgnore]";
    private const string UntypedCure = "SerializeToElement";

    private static readonly string CutText = "thanks \U0001F600"[..8];

    private static readonly ILookup<string, int> Sales =
        new[] { (City: "Oslo", Cents: 5), (City: "Rome", Cents: 7) }.ToLookup(sale => sale.City, sale => sale.Cents);

    [Fact]
    public void Text_that_is_cut_inside_a_character_is_named_wherever_it_is()
    {
        string[] refusals =
        [
            RefusalOf(new Box<string>(CutText)),
            RefusalOf(new Box<char>(CutText[^1])),
            RefusalOf(new Wrapped<string>(CutText)),
            RefusalOf(new Dictionary<string, int> { [CutText] = 1 }),
        ];

        Assert.All(refusals, refusal => AssertCure("surrogate pair", refusal));
    }

    [Fact]
    public void An_order_that_changes_is_named()
    {
        var descending = new SortedSet<int>([1, 2, 3], Comparer<int>.Create((a, b) => b - a));

        AssertCure("Use a list", RefusalOf(new Box<SortedSet<int>>(descending)));
        AssertCure("Use a list", RefusalOf(new Wrapped<Stack<Box<int>>>(new([new(1), new(2)]))));
    }

    [Fact]
    public void A_stored_member_is_never_advised_to_be_ignored()
    {
        var omitting = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var renaming = new JsonSerializerOptions { DictionaryKeyPolicy = JsonNamingPolicy.CamelCase };

        AssertCure("initializer", RefusalOf(new Wrapped<Account>(new() { IsActive = false }), omitting));
        AssertCure("[Derived]", RefusalOf(new Priced(2) with { Count = 3 }));
        AssertCure("Round", RefusalOf(new Stamped(new Moment(1500))));
        AssertCure("DictionaryKeyPolicy", RefusalOf(new Dictionary<string, int> { ["Ann"] = 1 }, renaming));
    }

    [Fact]
    public void State_that_is_not_stored_may_be_ignored_or_compared_by_its_json()
    {
        var refusal = RefusalOf(new Wrapped<List<Mail>>([Hashed("a@x"), new("b@x")]));

        Assert.Contains("._hash: ", refusal, StringComparison.Ordinal);
        Assert.Contains(Ignore, refusal, StringComparison.Ordinal);
        Assert.Contains("comparedByJson", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain(UntypedCure, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(Mail))]
    [InlineData(typeof(ValueObject<string>))]
    [InlineData(typeof(ValueObject<>))]
    public void A_named_type_is_compared_by_its_json_and_not_by_its_fields_or_its_equals(Type named)
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var codec = DynamoCodec.Document<List<Mail>>(options, comparedByJson: [named]);

        Assert.Equal([new("a@x")], codec.Decode(codec.Encode([Hashed("a@x")])));
        Assert.Throws<NotSupportedException>(() => codec.Encode([new("a@x") { IsActive = false }]));
        Assert.Throws<NotSupportedException>(() => codec.Encode([new WorkMail("a@x")]));
        Assert.Contains("._hash", RefusalOf<List<Mail>>([Hashed("a@x")], options), StringComparison.Ordinal);
    }

    [Fact]
    public void A_named_type_may_have_a_member_that_follows_the_clock()
    {
        var codec = DynamoCodec.Document<Timer>(JsonSerializerOptions.Default, comparedByJson: [typeof(Timer)]);

        Assert.Equal(new(7), codec.Decode(codec.Encode(new(7))));
    }

    [Fact]
    public void The_loss_in_a_member_s_converter_is_not_advised_to_be_compared_by_json() =>
        Assert.DoesNotContain("comparedByJson", RefusalOf(new Stamped(new Moment(1500))), StringComparison.Ordinal);

    [Fact]
    public void An_object_member_does_not_drop_the_keys_of_a_lookup()
    {
        AssertCure("dictionary", RefusalOf(new Box<object>(Sales)));
        AssertCure("dictionary", RefusalOf(new Dictionary<string, object> { ["sales"] = Sales }));
    }

    [Fact]
    public void A_group_in_an_object_member_is_stored_as_its_elements()
    {
        var codec = DynamoCodec.Document<Box<object>>();
        var joined = Enumerable.Range(1, 2).GroupJoin([1, 1, 2], key => key, key => key, (_, matches) => matches);
        var byCity = Sales.ToDictionary(group => group.Key, group => (object)group);

        Assert.Equal("[5]", Stored(Sales["Oslo"]));
        Assert.Equal("[[1,1],[2]]", Stored(joined.ToList()));
        Assert.Equal("""{"Oslo":[5],"Rome":[7]}""", Stored(byCity));

        string? Stored(object value) => codec.Decode(codec.Encode(new(value))).Item.ToString();
    }

    [Fact]
    public void A_group_is_stored_as_the_sequence_that_its_member_declares()
    {
        var codec = DynamoCodec.Document<Box<IEnumerable<int>>>();

        Assert.Equal([5], codec.Decode(codec.Encode(new(Sales["Oslo"]))).Item);
    }

    [Fact]
    public void A_refusal_in_an_object_member_advises_a_json_element()
    {
        object[] values = [Sales, new { Sales }, Hashed("a@x"), new List<object> { Hashed("a@x") }];

        foreach (var value in values)
        {
            var refusal = RefusalOf(new Box<object>(value));
            Assert.Contains("Box<Object>.Item", refusal, StringComparison.Ordinal);
            Assert.Single(refusal.Split(UntypedCure).Skip(1));
            DynamoCodec.Document<Box<object>>().Encode(new(JsonSerializer.SerializeToElement(value)));
        }
    }

    private static Mail Hashed(string text) => new[] { new Mail(text) }.ToHashSet().Single();

    private static string RefusalOf<T>(T value, JsonSerializerOptions? options = null)
    {
        var codec = DynamoCodec.Document<T>(options ?? JsonSerializerOptions.Default);
        return Assert.Throws<NotSupportedException>(() => codec.Encode(value)).Message;
    }

    private static void AssertCure(string cure, string refusal)
    {
        Assert.Contains(cure, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain(Ignore, refusal, StringComparison.Ordinal);
    }

    private sealed record Box<T>(T Item);

    /// <summary>Keeps its stored member in a private field.</summary>
    private sealed class Wrapped<T>(T item)
    {
        private readonly T _item = item;

        public T Item => _item;
    }

    private sealed class Account
    {
        public bool IsActive { get; init; } = true;
    }

    private sealed record Priced(int Count)
    {
        [Derived]
        public int Total { get; } = 10 * Count;
    }

    private sealed record Timer(long Start)
    {
        [Derived]
        public long Elapsed => Stopwatch.GetTimestamp() - Start;
    }

    private sealed record Stamped([property: JsonConverter(typeof(SecondsConverter))] Moment At);

    private sealed class Moment(long milliseconds)
    {
        public long Seconds => milliseconds / 1000;
    }

    /// <summary>Stands for a package's base class, whose field the application cannot annotate.</summary>
    private abstract class ValueObject<TKey>
        where TKey : notnull
    {
        private int? _hash;

        public override int GetHashCode() => _hash ??= Key().GetHashCode();

        public override bool Equals(object? obj) => obj is ValueObject<TKey> other && other.Key().Equals(Key());

        protected abstract TKey Key();
    }

    private class Mail(string text) : ValueObject<string>
    {
        public string Text { get; } = text;

        public bool IsActive { get; init; } = true;

        protected override string Key() => Text;
    }

    private sealed class WorkMail(string text) : Mail(text);

    private sealed class SecondsConverter : JsonConverter<Moment>
    {
        public override Moment Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(1000 * reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Moment value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Seconds);
    }
}
