using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The document codec reads what other programs and other versions of a model have stored.</summary>
public sealed class DocumentReadTests
{
    [Theory]
    [InlineData("""{"sku":"tea","price":50,"colour":"red"}""")]
    [InlineData("""{"SKU":"tea","Price":"50","colour":"red","label":"stale"}""")]
    [InlineData("\uFEFF{\"colour\":\"red\",\r\n\"sku\":\"tea\",\"price\":50}\r\n")]
    public void An_update_keeps_unknown_fields_adds_new_members_and_derives_again(string document) => Assert.Equal(
        """{"sku":"tea","price":50,"note":null,"isSold":true,"label":"tea 50","colour":"red"}""",
        Rewritten<Product>(document));

    [Fact]
    public void A_stored_field_of_an_ignored_member_is_unknown_and_not_erased()
    {
        Assert.EndsWith(""","cache":7}""", Rewritten<Product>("""{"sku":"a","price":1,"cache":7}"""), StringComparison.Ordinal);
        AssertUnreadable<Account>("""{"balance":1,"cache":7}""", "'cache'");
    }

    [Theory]
    [InlineData("""{"balance":1,"tier":"gold"}""", "[JsonExtensionData]")]
    [InlineData("""{"balance":1,"Balance":2}""", "Duplicate")]
    [InlineData("""{"balance":"much"}""", "$.balance")]
    [InlineData("""{"balance":-1}""", "overdrawn")]
    [InlineData("""{"balance":1""", "not valid JSON for Account")]
    [InlineData("null", "the value is null")]
    [InlineData("", "not valid JSON for Account")]
    public void A_document_that_does_not_fit_fails_the_read(string document, string cause) =>
        AssertUnreadable<Account>(document, cause);

    [Fact]
    public void A_missing_constructor_parameter_fails_the_read() => AssertUnreadable<Product>("""{"sku":"a"}""", "'price'");

    [Fact]
    public void A_parameter_that_a_write_may_omit_is_not_required() => Assert.Equal("{}", Rewritten<Contact>("{}"));

    [Fact]
    public void A_private_setter_is_called_also_in_a_struct()
    {
        Assert.Equal("""{"balance":5}""", Rewritten<Account>("""{"balance":5}"""));
        Assert.Equal("""{"sum":5}""", Rewritten<Tally>("""{"sum":5}"""));
    }

    [Fact]
    public void A_discriminator_may_stand_anywhere_and_an_override_stays_derived()
    {
        Assert.Equal("""{"$type":"square","side":2,"area":4}""", Rewritten<Shape>("""{"side":2,"area":0,"$type":"square"}"""));
        AssertUnreadable<Shape>("""{"$type":"circle"}""", "circle");
    }

    [Fact]
    public void Populate_keeps_a_comparer_and_never_adds_to_initial_or_shared_elements()
    {
        const string Stored = """{"tags":["a"],"seeded":["b"],"shared":["c"]}""";

        Assert.Equal(Stored, Rewritten<Post>(Stored));
        Assert.Contains("A", Read<Post>(Stored).Tags);
        Assert.Empty(new Post().Shared);
    }

    [Fact]
    public void A_read_fails_if_populating_a_collection_changes_another_member()
    {
        AssertUnreadable<Basket>("""{"changes":2,"lines":["a","b"]}""", "each read changes Basket.Changes");
        Assert.Equal(2, Read<Basket>("""{"changes":2,"lines":[]}""").Changes);
    }

    [Fact]
    public void The_manual_s_ways_to_rename_and_remove_a_member_work()
    {
        Assert.Equal("""{"name":"Ada"}""", Rewritten<Renamed>("""{"name":"Ada"}"""));
        Assert.Equal("""{"fullName":"Ada"}""", Rewritten<Migrated>("""{"name":"Ada"}"""));
    }

    private static T Read<T>(string document) => DynamoCodec.Document<T>().Decode(Encoding.UTF8.GetBytes(document));

    private static string Rewritten<T>(string document) =>
        Encoding.UTF8.GetString(DynamoCodec.Document<T>().Encode(Read<T>(document)).Span);

    private static void AssertUnreadable<T>(string document, string cause)
    {
        var failure = Assert.Throws<FormatException>(() => Read<T>(document));
        Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
    }

    private struct Tally
    {
        public int Sum { get; private set; }
    }

    private sealed record Product(string Sku, int Price, string? Note = null)
    {
        public bool IsSold { get; init; } = true;

        [Derived]
        public string Label => $"{Sku} {Price}";

        [JsonIgnore]
        public int Cache { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Other { get; set; } = [];
    }

    private sealed record Contact([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string Phone);

    private sealed record Renamed([property: JsonPropertyName("name")] string FullName);

    private sealed class Migrated
    {
        public string FullName { get; set; } = "";

        public string Name { set => FullName = value; }
    }

    [JsonDerivedType(typeof(Square), "square")]
    private abstract record Shape
    {
        [Derived]
        public abstract int Area { get; }
    }

    private sealed record Square(int Side) : Shape
    {
        public override int Area => Side * Side;
    }

    private sealed class Account
    {
        public int Balance
        {
            get;
            private set => field = value >= 0 ? value : throw new ArgumentException("overdrawn", nameof(value));
        }

        [JsonIgnore]
        public int Cache { get; set; }
    }

    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    private sealed class Basket
    {
        public Basket() => Lines.CollectionChanged += (_, _) => Changes++;

        public int Changes { get; private set; }

        public ObservableCollection<string> Lines { get; } = [];

        [Derived]
        public string First => Lines[0];
    }

    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    private sealed class Post
    {
        private static readonly List<string> None = [];

        public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

        public List<string> Seeded { get; set; } = ["news"];

        public List<string> Shared { get; set; } = None;
    }
}
