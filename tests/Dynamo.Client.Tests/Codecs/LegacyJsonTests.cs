using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using Microsoft.FSharp.Core;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>WebJson and Json keep the models that 0.10.0 stored wrongly or refused, or refuse the write.</summary>
public sealed class LegacyJsonTests
{
    private static readonly JsonSerializerOptions Populating =
        new() { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate };

    private static readonly JsonSerializerOptions Omitting =
        new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    [Fact]
    public void A_seeded_collection_behind_a_sorted_view_reads_as_it_was_stored()
    {
        const string Stored = """{"roles":["admin","user"]}""";
        Assert.Equal(Stored, TextOf(Read<User>(Stored)));
    }

    [Fact]
    public void A_collection_stays_attached_to_its_alias_and_its_wrapper()
    {
        var wallet = RoundTrip(RoundTrip(new Wallet("ann", [new()]).Pay(50)).Pay(25));

        Assert.Equal(75, wallet.Balances["EUR"]);
        Assert.Equal([50, 25], wallet.Payments);
        Assert.Same(wallet, wallet.Cards[0].Wallet);
    }

    [Fact]
    public void A_handler_stays_subscribed_once_and_does_not_count_the_read()
    {
        var sheet = new Sheet();
        sheet.Rows.Add(5);

        sheet = RoundTrip(sheet);
        sheet.Rows.Add(6);

        Assert.Equal("""{"changes":2,"log":[1,2],"rows":[5,6]}""", TextOf(sheet));
    }

    [Fact]
    public void A_second_handler_that_is_subscribed_after_a_read_is_refused()
    {
        AssertRefused(new Resubscribing(), "subscribe different handlers");
        Assert.Throws<FormatException>(() => Read<Resubscribing>("""{"rows":[]}"""));
    }

    [Fact]
    public void Options_of_FSharp_are_kept_and_their_elements_are_checked()
    {
        var some = Boxed(FSharpOption<Box<int>>.Some(new(1)));
        var valueSome = Boxed(FSharpValueOption<Box<int>>.Some(new(1)));
        var valueNone = Boxed(FSharpValueOption<Box<int>>.None);

        Assert.Equal(some, RoundTrip(some));
        Assert.Equal(valueSome, RoundTrip(valueSome));
        Assert.Equal(valueNone, RoundTrip(valueNone));
        AssertRefused(Boxed(FSharpOption<(int, int)>.Some((1, 2))), "use a record");

        var documents = DynamoCodec.Document<Box<FSharpValueOption<Box<int>>>>();
        Assert.Equal(valueSome, documents.Decode(documents.Encode(valueSome)));
        Assert.Equal(valueNone, documents.Decode(documents.Encode(valueNone)));
    }

    [Fact]
    public void A_child_is_compared_with_its_parent_attached()
    {
        Assert.Equal("/a/b", RoundTrip(new Folder("a", [new("b", [])])).Children[0].Path);

        var renamed = new Folder("a", [new("b", [])]);
        renamed.Children[0].MoveTo(new Folder("elsewhere", []));
        AssertRefused(renamed, "Folder.Path");
    }

    [Fact]
    public void A_subclass_may_fall_back_to_its_ancestor_unless_it_adds_state()
    {
        Assert.Equal(new Dog("rex"), RoundTrip(Boxed<Animal>(new StrayDog("rex"))).Item);
        AssertRefused(Boxed<Animal>(new ShowDog("rex", 3)), "the type ShowDog");
    }

    [Fact]
    public void Populate_erases_no_member_and_repeats_no_initial_element()
    {
        const string Stored =
            """{"lines":["tea"],"tags":["a"],"home":{"item":"Oslo"},"seeded":["b"],"lazy":["c"],"shared":["d"]}""";

        Assert.Equal(Stored, TextOf(Read<Post>(Stored, Populating), Populating));
        Assert.Empty(new Post().Shared);
        Assert.Equal(["jam"], RoundTrip(new Cart("ann") { Items = { "jam" } }, Populating).Items);
    }

    [Fact]
    public void An_omitted_value_that_would_read_as_the_initializer_is_refused()
    {
        Assert.Equal(new Account(), RoundTrip(new Account(), Omitting));
        AssertRefused(new Account { IsActive = false }, "Account.isActive", Omitting);
        AssertRefused(Boxed(new[] { new Account { Plan = null } }), "Box.item[0].plan", Omitting);
    }

    [Fact]
    public void Text_that_is_no_JSON_is_not_stored() =>
        AssertRefused(Read<Open>("""{"name":"ann","tier":"gold"}"""), "a read fails");

    [Fact]
    public void A_stored_value_that_a_read_cannot_put_into_its_field_fails_the_read()
    {
        Assert.Equal(10, Read<Quota>("""{"left":10,"version":1}""").Left);

        var failure = Assert.Throws<FormatException>(() => Read<Quota>("""{"left":9,"version":2}"""));
        Assert.Contains("Quota.Left", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_write_check_accepts_what_a_model_changes_on_purpose()
    {
        Assert.False(RoundTrip(new Loaded()).IsNew);
        Assert.Equal("a", RoundTrip(new Secret("a")).Text);
        Assert.Equal("""{"text":"A"}""", TextOf(new Shouted("a")));
        Assert.Equal("""{"item":{"roles":["commenter","user"]}}""", TextOf(Boxed<object>(new User())));
    }

    private static Box<T> Boxed<T>(T item) => new(item);

    private static IDynamoCodec<T> CodecOf<T>(JsonSerializerOptions? options) =>
        DynamoCodec.WebJson<T>(options ?? JsonSerializerOptions.Default);

    private static string TextOf<T>(T value, JsonSerializerOptions? options = null) =>
        Encoding.UTF8.GetString(CodecOf<T>(options).Encode(value).Span);

    private static T Read<T>(string document, JsonSerializerOptions? options = null) =>
        CodecOf<T>(options).Decode(Encoding.UTF8.GetBytes(document));

    private static T RoundTrip<T>(T value, JsonSerializerOptions? options = null) => Read<T>(TextOf(value, options), options);

    private static void AssertRefused<T>(T value, string phrase, JsonSerializerOptions? options = null)
    {
        var refusal = Assert.Throws<NotSupportedException>(() => TextOf(value, options));
        Assert.Contains(phrase, refusal.Message, StringComparison.Ordinal);
    }

    private sealed record Box<T>(T Item);

    [JsonPolymorphic(UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToNearestAncestor)]
    [JsonDerivedType(typeof(Dog), "dog")]
    private abstract record Animal;

    private record Dog(string Name) : Animal;

    private sealed record StrayDog(string Name) : Dog(Name);

    private sealed record ShowDog(string Name, int Prizes) : Dog(Name);

    private sealed record Secret([property: JsonConverter(typeof(SaltingConverter))] string Text);

    private sealed record Shouted([property: JsonConverter(typeof(WriteOnlyConverter))] string Text);

    private sealed record Cart(string Owner)
    {
        public List<string> Items { get; } = [];
    }

    private sealed record Account
    {
        public bool IsActive { get; init; } = true;

        public string? Plan { get; init; } = "trial";
    }

    private sealed record Open(string Name)
    {
        [JsonExtensionData]
        public JsonObject? Other { get; set; }
    }

    private sealed class User
    {
        private readonly List<string> _roles = ["user", "commenter"];

        public IEnumerable<string> Roles => _roles.Order(StringComparer.Ordinal);
    }

    private sealed class Card
    {
        [JsonIgnore]
        public Wallet? Wallet { get; set; }
    }

    private sealed class Wallet
    {
        private readonly Dictionary<string, int> _byCurrency = [];
        private readonly List<int> _history = [];

        public Wallet(string owner, List<Card> cards)
        {
            ArgumentException.ThrowIfNullOrEmpty(owner);
            Owner = owner;
            Cards = cards;
            Balances = _byCurrency;
            Payments = _history.AsReadOnly();
            foreach (var card in cards) card.Wallet = this;
        }

        public string Owner { get; }

        public List<Card> Cards { get; }

        public IReadOnlyDictionary<string, int> Balances { get; }

        public IReadOnlyList<int> Payments { get; }

        public Wallet Pay(int sum)
        {
            _byCurrency["EUR"] = _byCurrency.GetValueOrDefault("EUR") + sum;
            _history.Add(sum);
            return this;
        }
    }

    private sealed class Sheet : IJsonOnDeserialized
    {
        public Sheet() => Rows.CollectionChanged += OnChanged;

        public int Changes { get; private set; }

        public List<int> Log { get; } = [];

        public ObservableCollection<int> Rows { get; } = [];

        public void OnDeserialized() => Rows.CollectionChanged += OnChanged;

        private void OnChanged(object? sender, EventArgs change)
        {
            Changes++;
            Log.Add(Rows.Count);
        }
    }

    private sealed class Resubscribing : IJsonOnDeserialized
    {
        private int _changes;

        public Resubscribing() => Rows.CollectionChanged += (_, _) => _changes++;

        public ObservableCollection<int> Rows { get; } = [];

        public void OnDeserialized() => Rows.CollectionChanged += (_, _) => _changes++;
    }

    private sealed class Folder
    {
        private Folder? _parent;

        public Folder(string name, List<Folder> children)
        {
            Name = name;
            Children = children;
            foreach (var child in children) child.MoveTo(this);
        }

        public string Name { get; }

        public List<Folder> Children { get; }

        public string Path => $"{_parent?.Path}/{Name}";

        public void MoveTo(Folder parent) => _parent = parent;
    }

    private sealed class Post
    {
        private static readonly List<string> None = [];
        private readonly List<string> _lines = [];
        private List<string>? _lazy;

        public IReadOnlyList<string> Lines => _lines;

        public string[] Tags { get; private set; } = [];

        public Box<string>? Home { get; private set; }

        public List<string> Seeded { get; } = ["news"];

        public List<string> Lazy => _lazy ??= [];

        public List<string> Shared { get; set; } = None;
    }

    private sealed class Quota
    {
        private readonly int _version = 2;
        private int _left = 10;

        public int Left => _left;

        public int Version => _version;

        public void Use() => _left--;
    }

    private sealed class Loaded : IJsonOnDeserialized
    {
        public bool IsNew { get; set; } = true;

        public void OnDeserialized() => IsNew = false;
    }

    private sealed class SaltingConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString()!.Split(':')[1];

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{Guid.NewGuid()}:{value}");
    }

    private sealed class WriteOnlyConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToUpperInvariant());
    }
}
