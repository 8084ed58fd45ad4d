using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

public sealed partial class JsonLossTests
{
    [Fact]
    public void Every_codec_fills_members_without_a_public_setter()
    {
        IDynamoCodec<Account>[] codecs =
        [
            DynamoCodec.WebJson<Account>(), DynamoCodec.WebJson(Contracts.Default.Account),
            DynamoCodec.Json(Contracts.Default.Account)
        ];
        foreach (var codec in codecs)
        {
            var stored = codec.Encode(new Account { Lines = { "jam" }, Tags = { "Gold" } }.Credit(50));
            var read = codec.Decode(stored);

            Assert.Equal((50, "tea jam", 50), (read.Balance, string.Join(' ', read.Lines), read.History.Single()));
            Assert.Contains("GOLD", read.Tags);
            Assert.Equal(stored.ToArray(), codec.Encode(read).ToArray());
        }
    }

    [Fact]
    public void A_write_that_would_lose_data_names_the_member_and_the_cure()
    {
        AssertRefused((Sku: "tea", Count: 3), "Item1: use a record");
        AssertRefused(new List<(int, int)?> { (0, 1) }, "Item2: use a record");
        AssertRefused(
            new Dictionary<string, object>
            {
                ["a"] = new Fields { Count = 3 }
            }, "Fields.Count: make the field a property");
        AssertRefused(new Fields { Count = 3 }, "Fields.Count", DynamoCodec.Json(Contracts.Default.Fields));
        AssertRefused<Item[]>([new Gift("tea", "for you")], "Gift: add [JsonDerivedType");
        AssertRefused(new Meter().Advance(), "Meter._turns: make the field a property");
        AssertRefused(new Shelf().Put("tea"), "Shelf.Items cannot be read");
    }

    [Fact]
    public void A_write_that_loses_nothing_has_no_new_member()
    {
        Assert.Equal("""{"kept":2}""", TextOf(new Fields { Kept = 2, Cache = 9 }));
        Assert.Equal("""{"$type":"Dog","tricks":2}""", TextOf<Pet>(new Dog(2)));
        Assert.Equal("""{"a":1}""", TextOf(new { A = 1 }));
        Assert.StartsWith("""{"reading":0,"now":""", TextOf(new Meter()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_document_whose_member_cannot_be_filled_is_not_read() => Assert.Contains(
        "Shelf.Items",
        Assert.Throws<FormatException>(() => DynamoCodec.WebJson<Shelf>().Decode("""{"items":["tea"]}"""u8.ToArray())).Message,
        StringComparison.Ordinal);

    private static string TextOf<T>(T value) => Encoding.UTF8.GetString(DynamoCodec.WebJson<T>().Encode(value).Span);

    private static void AssertRefused<T>(T value, string said, IDynamoCodec<T>? codec = null) => Assert.Contains(
        said, Assert.Throws<NotSupportedException>(() => (codec ?? DynamoCodec.WebJson<T>()).Encode(value)).Message,
        StringComparison.Ordinal);

    private record Item(string Sku);

    private sealed record Gift(string Sku, string Card) : Item(Sku);

    [JsonDerivedType(typeof(Dog), "Dog")]
    private record Pet;

    private sealed record Dog(int Tricks) : Pet;

    private sealed class Fields
    {
        public readonly int[] Constant = [1];
        public int Count;

        [JsonInclude]
        public int Kept;

        [JsonIgnore]
        public int Cache;
    }

    private sealed class Account
    {
        private readonly List<int> _history = [];

        public Guid Id { get; } = Guid.NewGuid();

        public int Balance { get; private set; }

        public bool IsEmpty => Balance == 0;

        public List<string> Lines { get; } = ["tea"];

        public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyCollection<int> History => _history.AsReadOnly();

        public Account Credit(int sum)
        {
            _history.Add(Balance += sum);
            return this;
        }
    }

    private sealed class Meter
    {
        private static int s_clock;
        private int _turns;

        public int Reading => 10 * _turns;

        public int Now => Interlocked.Increment(ref s_clock) + _turns;

        public Meter Advance() => new() { _turns = _turns + 1 };
    }

    private sealed class Shelf
    {
        public ReadOnlyCollection<string> Items { get; private set; } = new([]);

        public Shelf Put(string item) => new() { Items = new([.. Items, item]) };
    }

    [JsonSerializable(typeof(Account))]
    [JsonSerializable(typeof(Fields))]
    private sealed partial class Contracts : JsonSerializerContext;
}
