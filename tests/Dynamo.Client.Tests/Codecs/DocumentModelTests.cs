using System.Collections.ObjectModel;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The document codec refuses a model that a read could not restore, as soon as the codec is made.</summary>
public sealed partial class DocumentModelTests
{
    private static readonly JsonSerializerOptions Populating =
        new() { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate };

    [Fact]
    public void One_refusal_lists_every_member_that_is_never_read() =>
        AssertRefused<Order>("Order.Lines, Order.Total, Order.Limit: written but never read. Add init", "[Derived]");

    [Fact]
    public void The_check_reaches_elements_nullable_structs_and_derived_types()
    {
        AssertRefused<Dictionary<string, Order[]>>("Order.Total");
        AssertRefused<Box<Geo?>>("Geo.Latitude");
        AssertRefused<Box<Shape>>("Circle.Area");
        AssertRefused<Box<BigInteger>>("BigInteger.IsZero", "JsonConverter");
    }

    [Fact]
    public void A_type_that_cannot_be_created_is_refused()
    {
        AssertRefused<Box<IDisposable>>("IDisposable: cannot be created", "[JsonDerivedType]");
        AssertRefused<Box<Hidden>>("Hidden: cannot be created", "[JsonConstructor]");
        AssertRefused<Box<Unbound>>("Unbound: cannot be created", "[JsonConstructor]");
        AssertRefused<Box<ReadOnlyCollection<int>>>("ReadOnlyCollection<Int32>: cannot be created", "Use a list");
    }

    [Fact]
    public void A_populated_member_must_start_with_its_own_empty_collection()
    {
        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Populated>(Populating));

        const string Members = "Populated.Seeded, Populated.Shared, Populated.Missing, Populated.Copied: populated";
        Assert.Contains($"document. {Members}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_the_serializer_cannot_populate_is_refused()
    {
        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Order>(Populating));

        Assert.Contains("'lines'", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Add init", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_model_that_would_damage_the_documents_of_another_version_is_refused()
    {
        AssertRefused<Item>("Item: an update would drop a discriminator");
        AssertRefused<Open>("Open.Other", "Dictionary<string, JsonElement>");
    }

    [Fact]
    public void A_generated_context_keeps_the_initializer_of_a_member_that_a_document_lacks() =>
        Assert.True(DynamoCodec.Document<User>(UserContext.Default.Options).Decode("""{"name":"Ada"}"""u8.ToArray()).IsActive);

    [Fact]
    public void A_constructor_parameter_cannot_be_derived() => AssertRefused<Summed>("Summed.Sum", "cannot be [Derived]");

    [Fact]
    public void An_override_does_not_inherit_JsonIgnore() => AssertRefused<Shown>("Shown.Secret: written but never read");

    [Fact]
    public void The_codec_is_made_once_for_each_options_instance()
    {
        Assert.Same(DynamoCodec.Document<User>(), DynamoCodec.Document<User>());
        Assert.Same(DynamoCodec.Document<User>(Populating), DynamoCodec.Document<User>(Populating));
        Assert.NotSame(DynamoCodec.Document<User>(), DynamoCodec.Document<User>(Populating));
    }

    private static void AssertRefused<T>(params string[] phrases)
    {
        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<T>());
        Assert.All(phrases, phrase => Assert.Contains(phrase, refusal.Message, StringComparison.Ordinal));
    }

    private readonly struct Geo(double latitude)
    {
        public double Latitude { get; } = latitude;
    }

    private sealed record Box<T>(T Item);

    private sealed record Summed([property: Derived] int Sum);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(double Radius) : Shape
    {
        public double Area => Math.PI * Radius * Radius;
    }

    [JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
    [JsonDerivedType(typeof(Book), "book")]
    private record Item;

    private sealed record Book : Item;

    private sealed record Open([property: JsonIgnore] int Id)
    {
        [JsonExtensionData]
        public JsonObject? Other { get; set; }
    }

    private sealed record User
    {
        public required string Name { get; init; }

        public bool IsActive { get; init; } = true;
    }

    private sealed class Order
    {
        public readonly int Limit = 100;

        public IReadOnlyList<int> Lines { get; } = [];

        public int Total => Lines.Sum();
    }

    private sealed class Hidden
    {
        private Hidden()
        {
        }
    }

    private sealed class Unbound(int seed)
    {
        public int Value { get; set; } = seed;
    }

    private sealed class Populated
    {
        private static readonly List<int> None = [];

        public List<int> Fresh { get; } = [];

        public List<int> Seeded { get; } = [1];

        public List<int> Shared { get; } = None;

        public List<int>? Missing { get; }

        public List<int> Copied => [.. Fresh];
    }

    private class Secretive
    {
        [JsonIgnore]
        public virtual int Secret => 0;
    }

    private sealed class Shown : Secretive
    {
        public override int Secret { get; }
    }

    [JsonSerializable(typeof(User))]
    private sealed partial class UserContext : JsonSerializerContext;
}
