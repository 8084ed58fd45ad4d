using System.Text.Encodings.Web;
using System.Text.Json;
using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Tests;

public sealed class ShellWordsTests
{
    [Theory]
    [InlineData("""{"t":"YQ==","u":"b"}""", """{"t":"YQ==","u":"b"}""")]
    [InlineData("""{"a":"say\"hi\""}""", """{"a":"say\"hi\""}""")]
    [InlineData("""{\"a\":1}""", """{"a":1}""")]
    [InlineData("""'{"a": 1}'""", """{"a": 1}""")]
    [InlineData("name='two words'", "name=two words")]
    public void A_value_is_one_word(string typed, string word) => Assert.Equal([word], ShellWords.Of(typed));

    [Fact]
    public void Any_compact_json_arrives_as_typed()
    {
        var random = new Random(1);
        var options = new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        for (var i = 0; i < 1000; i++)
        {
            object value = i % 2 == 0 ? new[] { Text(), Text() } : new Dictionary<string, string> { [Text()] = Text() };
            var json = JsonSerializer.Serialize(value, options);
            Assert.Equal([json, $"f={json}", "a b"], ShellWords.Of($"{json} f={json} \"a b\""));
        }

        string Text() => random.GetString("a= '\"\\{}[]é", random.Next(6));
    }
}
