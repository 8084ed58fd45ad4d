using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using NodaTime;

namespace Dynamo.Client.Tests;

/// <summary>Each kind of model comes back as it was stored, or is refused with the member and the cure.</summary>
public sealed class JsonModelTests
{
    private static readonly Instant Noon = Instant.FromUtc(2030, 1, 31, 12, 0);

    [Fact]
    public void A_read_leaves_a_shared_default_alone()
    {
        var ann = Read<User>("""{"claims":{"role":"admin"},"groups":["ops"]}""");

        Assert.Equal(("admin", "ops"), (ann.Claims["ROLE"], ann.Groups.Single()));
        Assert.Equal("""{"claims":{},"groups":[]}""", TextOf(new User()));
    }

    [Fact]
    public void A_restored_collection_has_the_type_and_comparer_of_the_initial_one()
    {
        var read = Read<Bags>("""{"sorted":[1,2],"concurrent":{"a":1},"immutable":["a"],"array":[7]}""");

        Assert.Equal([2, 1], read.Sorted);
        Assert.Equal(1, Assert.IsType<ConcurrentDictionary<string, int>>(read.Concurrent)["A"]);
        Assert.True(read.Immutable.TryGetValue("A", out _));
        Assert.Equal([7], read.Array);
    }

    [Theory]
    [InlineData("""{"balance":50,"address":{"city":"Oslo","floor":3}}""", "'floor'")]
    [InlineData("""{"balance":"much"}""", "$.balance")]
    [InlineData("""{"balance":-1}""", "Account.Balance")]
    [InlineData("""{"balance":50,"owner":{"name":"Ada"}}""", "Account.Owner")]
    [InlineData("""{"balance":50,"tier":{"text":"gold"}}""", "Account.Tier")]
    public void A_member_that_cannot_be_read_fails_the_read(string document, string member)
    {
        var failure = Assert.Throws<FormatException>(() => Read<Account>(document));
        Assert.Contains(member, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stored_value_wins_over_an_initializer_but_not_over_an_expression()
    {
        var changed = new Priced(1, 10) with { Count = 3 };
        var read = RoundTrip(changed);

        Assert.Equal((changed.Id, 10, 30), (read.Id, read.InitialTotal, read.Total));
    }

    [Fact]
    public void A_view_does_not_overwrite_the_collection_that_it_shows()
    {
        Assert.Equal([2, 0, 5], RoundTrip(new Filtered { All = [2, 0, 5] }).All);
        Assert.Equal([2, 0, 5], Read<Filtered>("""{"lines":[2,5],"all":[2,0,5]}""").All);
        Assert.Equal([3, 1, 2], RoundTrip(new Ranked([3, 1, 2])).History);
    }

    [Theory]
    [InlineData("""{"all":[9],"lines":[1]}""", 1)]
    [InlineData("""{"lines":[1],"all":[]}""", 0)]
    public void A_view_that_another_program_left_stale_is_ignored(string document, int count) =>
        Assert.Equal(Enumerable.Repeat(9, count), Read<Filtered>(document).All);

    [Fact]
    public void Derived_members_whose_types_cannot_be_read_are_derived_again()
    {
        var read = RoundTrip(RoundTrip(new Token("read write", 60)));

        Assert.Equal((2, "read write", Instant.FromUnixTimeSeconds(60)), (read.Scopes.Count, read.Label.Text, read.Expiry));
    }

    [Fact]
    public void An_aggregate_is_restored_and_can_be_changed_further()
    {
        var read = RoundTrip(RoundTrip(new Order("o1").Add("tea")).Add("jam"));

        Assert.Equal(["tea", "jam"], read.Lines);
        Assert.Equal(["created", "tea", "jam"], read.Log);
        Assert.Equal(["tea", "jam"], read.Wrapped);
        Assert.Equal(["tea", "jam"], read.Aliased);
        Assert.Equal((true, 2), (read.IsDirty, read.LinesWhenRead));
    }

    [Fact]
    public void Pending_events_are_written_as_before_and_never_read()
    {
        const string Stored = """{"name":"a","events":[{}]}""";
        Assert.Equal(Stored, TextOf(new Evented<IEvent> { Name = "a" }.Raise(new Renamed(1))));
        Assert.Equal("""{"name":"a","events":[]}""", TextOf(Read<Evented<IEvent>>(Stored)));
        Assert.Equal("a", Read<Evented<ITimedEvent>>("""{"name":"a","events":[{"time":1}]}""").Name);
        Assert.Equal("a", Read<Evented<Box<IEvent>>>("""{"name":"a","events":[{"item":{}}]}""").Name);
        AssertRefused(new Evented<ITimedEvent>().Raise(new Renamed(1)), "Evented.Events", "[JsonIgnore]");
    }

    [Fact]
    public void A_lazy_cache_is_not_restored_and_lazy_state_is_refused()
    {
        Assert.Equal(["c"], Read<Lazy>("""{"words":["a","b"],"text":"c"}""").Words);
        Assert.Equal(["a", "b"], RoundTrip(new Lazy { Text = "a b" }).Words);
        AssertRefused(new Lazy().Add("x"), "Lazy.Words", "setter");
    }

    [Fact]
    public void A_value_that_a_read_would_change_is_refused()
    {
        AssertRefused(new Box<Instant>(Noon), "Instant in Box.Item", "JsonConverter");
        AssertRefused(new Box<BigInteger>(12345), "BigInteger in Box.Item", "JsonConverter");
        AssertRefused(new Box<StringBuilder>(new("abc")), "StringBuilder in Box.Item", "JsonConverter");
        AssertRefused(new Box<Sku?>(new("tea")), "Sku.text in Box.Item", "property");
        AssertRefused(new Box<Playlist>(new() { Title = "mix" }), "Playlist.Title in Box.Item", "another type");
        AssertRefused(new Box<Stack<int>>(new([1, 2])), "stack in Box.Item", "list");
        AssertRefused(new Box<State>(new Paid()), "Paid in Box.Item", "[JsonDerivedType");
        AssertRefused(new Box<IEvent>(new Renamed(1)), "Renamed in Box.Item", "[JsonDerivedType");
        AssertRefused(new Box<Label>(Label.Of("a")), "Label in Box.Item", "[JsonConstructor]");
        AssertRefused(new Box<ReadOnlyCollection<int>>(new([1])), "ReadOnlyCollection in Box.Item", "list");
        AssertRefused(new Machine().Enter(new Renamed(1)), "Machine.State", "type that can be deserialized");
        AssertRefused(new Hiding().Add(0), "Hiding.Lines", "setter");
    }

    [Fact]
    public void A_type_of_a_library_gets_no_advice_to_change_it()
    {
        var refusal = Assert.Throws<NotSupportedException>(() => TextOf(new Box<LocalDate>(new(2030, 1, 31))));
        Assert.Contains("LocalDate in Box.Item: add a JsonConverter", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_that_loses_nothing_is_written_whatever_its_type()
    {
        Assert.Null(RoundTrip(new Box<Instant?>(null)).Item);
        Assert.Equal("basic", RoundTrip(new Account()).Tier.Text);
        Assert.Null(RoundTrip(new Box<Label?>(null)).Item);
        Assert.Empty(RoundTrip(new Box<Stack<int>>([])).Item);
        Assert.Empty(RoundTrip(new Box<List<IEvent>>([])).Item);
        Assert.Equal(["tea"], RoundTrip(new Box<Playlist>(["tea"])).Item);
        Assert.Equal(KeyValuePair.Create("a", 1), RoundTrip(KeyValuePair.Create("a", 1)));
        Assert.Equal(Tuple.Create("a", 1), RoundTrip(Tuple.Create("a", 1)));
    }

    [Fact]
    public void A_converter_in_the_options_cures_a_refusal()
    {
        var options = new JsonSerializerOptions { Converters = { new InstantConverter() } };
        foreach (var codec in new[] { DynamoCodec.WebJson<Box<Instant?>>(options), DynamoCodec.Json<Box<Instant?>>(options) })
            Assert.Equal(Noon, codec.Decode(codec.Encode(new(Noon))).Item);
    }

    [Fact]
    public void A_parameter_that_the_options_omit_is_not_required()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };
        var codec = DynamoCodec.WebJson<Box<string?>>(options);

        Assert.Null(codec.Decode(codec.Encode(new(null))).Item);
        Assert.Throws<FormatException>(() => DynamoCodec.WebJson<Box<int>>(options).Decode("{}"u8.ToArray()));
    }

    [Fact]
    public void A_cycle_is_written_if_the_options_allow_it()
    {
        var codec = DynamoCodec.Json<Link>(new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve });
        var link = new Link();
        link.Next = link;

        var read = codec.Decode(codec.Encode(link));
        Assert.Same(read, read.Next);
    }

    private static string TextOf<T>(T value) => Encoding.UTF8.GetString(DynamoCodec.WebJson<T>().Encode(value).Span);

    private static T Read<T>(string document) => DynamoCodec.WebJson<T>().Decode(Encoding.UTF8.GetBytes(document));

    private static T RoundTrip<T>(T value) => Read<T>(TextOf(value));

    private static void AssertRefused<T>(T value, string member, string cure)
    {
        var message = Assert.Throws<NotSupportedException>(() => TextOf(value)).Message;
        Assert.Contains(member, message, StringComparison.Ordinal);
        Assert.Contains(cure, message, StringComparison.Ordinal);
    }

    private interface IEvent;

    private interface ITimedEvent
    {
        int Time { get; }
    }

    private interface INamed
    {
        string Name { get; }
    }

    private readonly struct Sku(string text)
    {
        public override string ToString() => text;
    }

    private sealed record Box<T>(T Item);

    private sealed record Renamed(int Time) : IEvent, ITimedEvent;

    private sealed record Started : IEvent;

    private record State;

    private sealed record Paid : State;

    private sealed record Address(string City);

    private sealed record Priced(int Count, int Price)
    {
        public Guid Id { get; } = Guid.NewGuid();

        public int InitialTotal { get; } = Count * Price;

        public int Total => Count * Price;
    }

    private sealed class Link
    {
        public Link? Next { get; set; }
    }

    private sealed class Playlist : List<string>
    {
        public string? Title { get; set; }
    }

    private sealed class User
    {
        private static readonly Dictionary<string, string> NoClaims = new(StringComparer.OrdinalIgnoreCase);
        private static readonly HashSet<string> NoGroups = [];
        private readonly HashSet<string> _groups = NoGroups;

        public IReadOnlyDictionary<string, string> Claims { get; } = NoClaims;

        public IReadOnlySet<string> Groups => _groups;
    }

    private sealed class Bags
    {
        private readonly int[] _array = [];

        public SortedSet<int> Sorted { get; } = new(Comparer<int>.Create((one, other) => other.CompareTo(one)));

        public IDictionary<string, int> Concurrent { get; } =
            new ConcurrentDictionary<string, int>(StringComparer.OrdinalIgnoreCase);

        public ImmutableHashSet<string> Immutable { get; } = ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyList<int> Array => _array;
    }

    private sealed class Account
    {
        public int Balance
        {
            get;
            private init => field = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(value));
        }

        public Address? Address { get; private init; }

        public INamed? Owner { get; private init; }

        public Label Tier { get; private init; } = Label.Of("basic");
    }

    private sealed class Filtered
    {
        private List<int> _lines = [];

        public List<int> All { get => _lines; set => _lines = value; }

        public IEnumerable<int> Lines => _lines.Where(line => line > 0);
    }

    private sealed class Hiding
    {
        private readonly List<int> _lines = [];

        public IEnumerable<int> Lines => _lines.Where(line => line > 0);

        public Hiding Add(int line)
        {
            _lines.Add(line);
            return this;
        }
    }

    private sealed class Ranked(IReadOnlyList<int> history)
    {
        private readonly List<int> _scores = [.. history];

        public IReadOnlyList<int> History => _scores;

        public IEnumerable<int> Scores => _scores.OrderDescending();
    }

    private sealed class Label
    {
        private Label(string text) => Text = text;

        public string Text { get; }

        public static Label Of(string text) => new(text);
    }

    private sealed class Token(string scope, long seconds)
    {
        public string Scope { get; } = scope;

        public long Seconds { get; } = seconds;

        public IReadOnlySet<string> Scopes { get; } = scope.Split(' ').ToHashSet();

        public Label Label { get; } = Label.Of(scope);

        public Instant Expiry { get; } = Instant.FromUnixTimeSeconds(seconds);
    }

    private sealed class Order : IJsonOnDeserialized
    {
        private readonly List<string> _lines = [], _log = ["created"], _wrapped = [];
        private readonly HashSet<string> _aliased = [];
        private bool _dirty;

        public Order(string id)
        {
            Id = id;
            Wrapped = _wrapped.AsReadOnly();
            Aliased = _aliased;
        }

        public string Id { get; }

        public ReadOnlyCollection<string> Lines => _lines.AsReadOnly();

        public IReadOnlyList<string> Log => _log;

        public IReadOnlyList<string> Wrapped { get; }

        public IEnumerable<string> Aliased { get; }

        public bool IsDirty => _dirty;

        [JsonIgnore]
        public int LinesWhenRead { get; private set; }

        public Order Add(string line)
        {
            foreach (var lines in new ICollection<string>[] { _lines, _log, _wrapped, _aliased }) lines.Add(line);
            _dirty = true;
            return this;
        }

        public void OnDeserialized() => LinesWhenRead = _lines.Count;
    }

    private sealed class Evented<TEvent>
    {
        private readonly List<TEvent> _events = [];

        public string? Name { get; init; }

        public IReadOnlyCollection<TEvent> Events => _events;

        public Evented<TEvent> Raise(TEvent raised)
        {
            _events.Add(raised);
            return this;
        }
    }

    private sealed class Machine
    {
        public IEvent State { get; private set; } = new Started();

        public Machine Enter(IEvent state)
        {
            State = state;
            return this;
        }
    }

    private sealed class Lazy
    {
        private List<string>? _words;

        public string Text { get; init; } = "";

        public IReadOnlyList<string> Words => _words ??= [.. Text.Split(' ')];

        public Lazy Add(string word)
        {
            _words = [.. Words, word];
            return this;
        }
    }

    private sealed class InstantConverter : JsonConverter<Instant>
    {
        public override Instant Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Instant.FromUnixTimeTicks(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Instant value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeTicks());
    }
}
