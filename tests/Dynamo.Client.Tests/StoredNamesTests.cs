using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Tests.Codecs;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

/// <summary>The spelling of an index's path under each JSON codec.</summary>
public sealed class StoredNamesTests
{
    [Theory]
    [InlineData("Email", "email")]
    [InlineData("email", "email")]
    [InlineData("Home.City", "home.city")]
    [InlineData("Former.City", "former.city")]
    [InlineData("former.0.City", "former.0.city")]
    [InlineData("byName.Work.City", "byName.Work.city")]
    [InlineData("spot.X", "spot.x")]
    [InlineData("pet.Breed", "pet.breed")]
    [InlineData("Free.Any.Name", "free.Any.Name")]
    [InlineData("id.no", "ID.No")]
    [InlineData("ID.No", "ID.No")]
    [InlineData("Secret", "Secret")]
    [InlineData("Other", "Other")]
    [InlineData("Home.Unknown", "Home.Unknown")]
    public void A_path_changes_only_if_it_differs_in_case_from_a_written_member(string path, string stored) =>
        Assert.Equal(stored, StoredNames.Of(DynamoCodec.Document<Person>())!.Respell(path));

    [Fact]
    public void The_codecs_own_naming_policy_decides()
    {
        var upper = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper };

        Assert.Equal("CITY", StoredNames.Of(DynamoCodec.Document<Address>(upper))!.Respell("city"));
        Assert.Null(StoredNames.Of(DynamoCodec.Text));
    }

    [Fact]
    public void A_collection_of_itself_has_no_member() =>
        Assert.Equal("Name", StoredNames.Of(DynamoCodec.Document<Tree>())!.Respell("Name"));

    [Theory]
    [InlineData("kind")]
    [InlineData("Kind")]
    public void A_type_discriminator_is_written_beside_a_member_of_another_case(string path) =>
        Assert.Equal(path, StoredNames.Of(DynamoCodec.Document<Shape>(DeclaredNames.Options))!.Respell(path));

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Circle), "circle")]
    public abstract record Shape(int Kind);

    public sealed record Circle(int Kind) : Shape(Kind);

    public sealed record Address(string City);

    public readonly record struct Point(int X);

    [JsonDerivedType(typeof(Dog), "dog")]
    public abstract record Pet;

    public sealed record Dog(string Breed) : Pet;

    public sealed class Tree : List<Tree>;

    public sealed record Person(
        string Email, Address Home, List<Address> Former, Dictionary<string, Address> ByName, Point? Spot, Pet Pet,
        JsonElement Free, [property: JsonPropertyName("ID.No")] int Number)
    {
        [JsonIgnore]
        public string? Secret { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Other { get; set; } = [];
    }
}
