using System.Text;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>[JsonIgnore] on a type is the default of its members, also of inherited ones.</summary>
public sealed class TypeLevelIgnoreTests
{
    [Fact]
    public void An_omitted_parameter_is_read_back()
    {
        AssertStores(new WithoutNulls("Ada", null, 0), """{"name":"Ada","age":0}""");
        AssertStores(new WithoutDefaults(0, false), """{"isKept":false}""");
    }

    [Fact]
    public void The_attribute_of_the_stored_type_counts_and_not_that_of_its_base()
    {
        AssertStores(new Member("Ada", null, 0), """{"name":"Ada","nick":null,"age":0}""");
        AssertStores(new Guest("Ada", null, 0), """{"name":"Ada"}""");
    }

    [Fact]
    public void A_parameter_that_no_write_omits_stays_required()
    {
        Assert.Throws<FormatException>(() => DynamoCodec.Document<WithoutNulls>().Decode("""{"name":"Ada"}"""u8.ToArray()));
        Assert.Throws<FormatException>(() => DynamoCodec.Document<Member>().Decode("""{"name":"Ada","age":0}"""u8.ToArray()));
    }

    private static void AssertStores<T>(T value, string json)
    {
        var codec = DynamoCodec.Document<T>();
        Assert.Equal(json, Encoding.UTF8.GetString(codec.Encode(value).Span));
        Assert.Equal(value, codec.Decode(Encoding.UTF8.GetBytes(json)));
    }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    private record WithoutNulls(string Name, string? Nick, int Age);

    private record Member(string Name, string? Nick, int Age) : WithoutNulls(Name, Nick, Age);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    private sealed record Guest(string Name, string? Nick, int Age) : Member(Name, Nick, Age);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    private sealed record WithoutDefaults(
        int Count, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] bool IsKept);
}
