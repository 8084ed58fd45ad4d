using System.Text.Json;
using Dynamo.Client.Typed;
using Newtonsoft.Json.Linq;

namespace Dynamo.Client.Tests;

public sealed class JsonTests
{
    [Theory]
    [InlineData("")]
    [InlineData("AQGYXTfrSY8diQEBAHc5wFfy--cY")]
    public void A_context_survives_serialization(string text)
    {
        var value = new Versioned<string>(true, "apple", DynamoContext.Parse(text), 1);
        Assert.Equal($"\"{text}\"", JsonSerializer.Serialize(value.Context));
        Assert.Equal(value, JsonSerializer.Deserialize<Versioned<string>>(JsonSerializer.Serialize(value)));
        Assert.Equal(value, JToken.FromObject(value).ToObject<Versioned<string>>());
    }

    [Theory]
    [InlineData("\"?\"")]
    [InlineData("5")]
    [InlineData("{\"IsNone\":false}")]
    public void Other_json_does_not_become_the_empty_context(string json) =>
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<DynamoContext>(json));

    [Fact]
    public void A_key_survives_serialization() => Assert.All(
        [new DynamoKey("cart", "shop"), default,
            new DynamoKey("c\0", "shop") { Sort = new DynamoSortKey(new byte[] { 0, 255 }) }],
        key => Assert.Equal(key, JsonSerializer.Deserialize<DynamoKey>(JsonSerializer.Serialize(key))));

    [Fact]
    public void Only_the_json_of_an_item_has_a_sort_key()
    {
        var key = new DynamoKey("cart", "shop");
        Assert.Equal("""{"Bytes":"Y2FydA==","Bucket":"shop"}""", JsonSerializer.Serialize(key));
        Assert.Equal("""{"Bytes":"Y2FydA==","Sort":"YQ==","Bucket":"shop"}""",
            JsonSerializer.Serialize(key with { Sort = "a" }));
    }
}
