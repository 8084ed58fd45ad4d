using System.Collections;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using NodaTime;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The document codec writes a value only if a read restores all of its state.</summary>
public sealed class DocumentWriteTests
{
    [Fact]
    public void Private_state_that_is_not_stored_is_refused_with_its_path()
    {
        Assert.Equal("""{"item":{"a":[{}]}}""", TextOf(Boxed(new Dictionary<string, Counter[]> { ["a"] = [new()] })));

        var counters = new Dictionary<string, Counter[]> { ["a\n"] = [new(), new Counter().Hit()] };
        AssertRefused(Boxed(counters), """.Item["a\n"][1]._hits: """, "[JsonIgnore]");
        AssertRefused(Boxed(Instant.FromUnixTimeSeconds(1)), "Box<Instant>.Item.", "JsonConverter");
        AssertRefused(Boxed<ReadOnlyMemory<Counter>>(new[] { new Counter().Hit() }), ".Item[0]._hits");
        AssertRefused(Boxed<object>(new List<object> { new Counter().Hit() }), ".Item[0]._hits");
    }

    [Fact]
    public void A_derived_member_is_refused_unless_a_read_derives_it_again()
    {
        Assert.Equal("""{"count":2,"total":20}""", TextOf(new Priced(2)));
        AssertRefused(new Priced(2) with { Count = 3 }, "Priced.Total");
    }

    [Fact]
    public void A_value_that_the_options_omit_must_come_back()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var accounts = DynamoCodec.Document<Account>(options);

        Assert.Equal(new Account(0), accounts.Decode(accounts.Encode(new Account(0))));
        var refusal = Assert.Throws<NotSupportedException>(() => accounts.Encode(new Account(0) { IsActive = false }));
        Assert.Contains("Account.IsActive", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_must_keep_its_type_even_if_the_same_object_kept_it_elsewhere()
    {
        var paid = new Paid();

        AssertRefused(Boxed<State>(paid), ".Item: a read turns this Paid into State", "[JsonDerivedType]");
        AssertRefused(Boxed<(Paid, State)>((paid, paid)), ".Item.Item2: a read turns this Paid into State");
    }

    [Fact]
    public void A_collection_may_change_its_type_but_not_its_order_or_its_own_state()
    {
        Assert.Equal("""{"item":[2]}""", TextOf(Boxed(Enumerable.Range(1, 2).Where(number => number > 1))));
        Assert.Equal("""{"item":[1,2]}""", TextOf(Boxed<IReadOnlyList<int>>([1, 2])));
        Assert.Equal("""{"item":[1]}""", TextOf(Boxed<IEnumerable<int>>(new Wrapper([1]))));
        Assert.Equal("""{"item":["a"]}""", TextOf(Boxed<Playlist>(["a"])));

        AssertRefused(Boxed(new Stack<int>([1, 2])), ".Item[0]");
        AssertRefused(Boxed(new Playlist { Title = "mix" }), ".Item.Title");
        AssertRefused(Boxed(new Playlist().Shuffle()), ".Item._isShuffled");
        AssertRefused(Boxed<List<string>>(new Playlist()), "turns this Playlist into List<String>");
    }

    [Fact]
    public void Untyped_members_tuples_and_converted_types_are_kept()
    {
        var values = new Dictionary<string, object?>
        {
            ["number"] = 1,
            ["null"] = JsonDocument.Parse("null").RootElement,
            ["record"] = new Priced(1),
            ["list"] = new[] { 1.5 },
            ["bytes"] = new byte[] { 1 },
            ["node"] = new JsonObject { ["a"] = 1 },
            ["empty"] = new(),
        };

        Assert.Equal(
            """{"number":1,"null":null,"record":{"count":1,"total":10},"list":[1.5],"bytes":"AQ==","node":{"a":1},"empty":{}}""",
            TextOf(values));
        Assert.Equal("""{"item1":1,"item2":"a"}""", TextOf((1, "a")));
        Assert.Equal("""{"item":2}""", TextOf(Boxed<JsonNode>(JsonValue.Create(2))));
    }

    [Fact]
    public void Precision_that_the_converter_of_a_member_drops_is_refused()
    {
        Assert.Equal("""{"at":1}""", TextOf(new Stamped(DateTimeOffset.FromUnixTimeSeconds(1))));
        AssertRefused(new Stamped(DateTimeOffset.FromUnixTimeMilliseconds(1500)), "Stamped.At");
    }

    [Fact]
    public void Caches_locks_handlers_parents_and_ignored_state_do_not_refuse_a_write()
    {
        var folder = new Folder("a", [new Folder("b", [])]) { Owner = "ann" };
        folder.Touched += (_, _) => { };
        folder.Touch();

        Assert.Equal("""{"name":"a","children":[{"name":"b","children":[],"path":"/a/b"}],"path":"/a"}""", TextOf(folder));
    }

    [Fact]
    public void A_model_s_own_subscription_must_survive_a_read_exactly_once()
    {
        var watched = new Sheet([1]);
        watched.Rows.CollectionChanged += (_, _) => { };

        Assert.Equal("""{"rows":[1],"sum":0}""", TextOf(watched));
        AssertRefused(new ReplacedSheet(), "ReplacedSheet.Rows.CollectionChanged", "subscribe exactly once");
        AssertRefused(new ResubscribedSheet([1]), "ResubscribedSheet.Rows.CollectionChanged");
    }

    [Fact]
    public void A_value_that_cannot_be_serialized_or_read_is_refused()
    {
        var cycle = new Link();
        cycle.Next = cycle;

        AssertRefused(cycle, "cycle");
        AssertRefused(Boxed(double.NaN), "cannot be written and read back");
        AssertRefused(Boxed("\ud800"), "Box<String>.Item");
        AssertRefused(new Link { Other = new() { ["next"] = 1 } }, "cannot be written and read back");
    }

    [Fact]
    public void A_cycle_is_kept_if_the_options_preserve_references()
    {
        var links = DynamoCodec.Document<Link>(new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve });
        var cycle = new Link();
        cycle.Next = cycle;

        var read = links.Decode(links.Encode(cycle));
        Assert.Same(read, read.Next);
    }

    private static Box<T> Boxed<T>(T item) => new(item);

    private static string TextOf<T>(T value) => Encoding.UTF8.GetString(DynamoCodec.Document<T>().Encode(value).Span);

    private static void AssertRefused<T>(T value, params string[] phrases)
    {
        var codec = DynamoCodec.Document<T>();
        var refusal = Assert.Throws<NotSupportedException>(() => codec.Encode(value));
        Assert.All(phrases, phrase => Assert.Contains(phrase, refusal.Message, StringComparison.Ordinal));
    }

    private sealed record Box<T>(T Item);

    private record State;

    private sealed record Paid : State;

    private sealed record Stamped([property: JsonConverter(typeof(SecondsConverter))] DateTimeOffset At);

    private sealed record Account(int Balance)
    {
        public bool IsActive { get; init; } = true;
    }

    private sealed record Priced(int Count)
    {
        [Derived]
        public int Total { get; } = 10 * Count;
    }

    /// <summary>Like an entity, which compares only its id.</summary>
    private sealed class Counter
    {
        private int _hits;

        public Counter Hit() => new() { _hits = _hits + 1 };

        public override bool Equals(object? obj) => obj is Counter;

        public override int GetHashCode() => 0;
    }

    private sealed class Playlist : List<string>
    {
        private bool _isShuffled;

        public string? Title { get; set; }

        public Playlist Shuffle() => new() { _isShuffled = !_isShuffled };
    }

    private sealed class Wrapper(List<int> elements) : IEnumerable<int>
    {
        public IEnumerator<int> GetEnumerator() => elements.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private class Sheet
    {
        public Sheet(ObservableCollection<int> rows)
        {
            Rows = rows;
            rows.CollectionChanged += OnChanged;
        }

        public ObservableCollection<int> Rows { get; init; }

        public int Sum { get; private set; }

        protected void OnChanged(object? sender, EventArgs change) => Sum = Rows.Sum();
    }

    private sealed class ReplacedSheet() : Sheet([]);

    private sealed class ResubscribedSheet(ObservableCollection<int> rows) : Sheet(rows), IJsonOnDeserialized
    {
        public void OnDeserialized() => Rows.CollectionChanged += OnChanged;
    }

    private sealed class Link
    {
        public Link? Next { get; set; }

        [JsonExtensionData]
        public Dictionary<string, object>? Other { get; set; }
    }

    private sealed class Folder
    {
        private readonly Lock _gate = new();
        private Folder? _parent;

        [JsonIgnore]
        private int _touches;

        public Folder(string name, List<Folder> children)
        {
            Name = name;
            Children = children;
            foreach (var child in children) child._parent = this;
        }

        public event EventHandler? Touched;

        public string Name { get; }

        public List<Folder> Children { get; }

        [Derived]
        public string Path => field ??= $"{_parent?.Path}/{Name}";

        [JsonIgnore]
        public string? Owner { get; init; }

        internal ImmutableArray<int> Unused { get; set; }

        public void Touch()
        {
            lock (_gate) _touches++;
            Touched?.Invoke(this, EventArgs.Empty);
        }
    }

    private sealed class SecondsConverter : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds());
    }
}
