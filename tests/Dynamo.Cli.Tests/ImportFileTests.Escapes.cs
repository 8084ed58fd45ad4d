using System.Text;
using Dynamo.Cli.Bulk;

namespace Dynamo.Cli.Tests;

public sealed partial class ImportFileTests
{
    private static readonly FileLayout Escaped = new("id") { Value = "text", Escape = '\\' };

    [Theory]
    [InlineData("the \\\"long\\\" bolt", "the \"long\" bolt")]
    [InlineData("\"a, \\\"b\\\"\"", "a, \"b\"")]
    [InlineData("\"5\\\", 6\\\"\"", "5\", 6\"")]
    [InlineData("\\\"first\\\"", "\"first\"")]
    public void A_quote_after_a_backslash_needs_the_option_that_makes_it_an_escape(string cell, string text)
    {
        var file = $"id,text\r\n1,{cell}\r\n";

        Assert.Equal([$"1={text}"], Read(file, Escaped));
        Assert.Contains(@"pass --escape '\'", Assert.Single(Read(file, Escaped with { Escape = null })));
    }

    [Theory]
    [InlineData("{\"a\":\"x \\\"y\\\"\"}", "{\"a\":\"x \\\"y\\\"\"}")]
    [InlineData("\"C:\\\"", "C:\\")]
    public void A_backslash_in_JSON_or_in_a_quoted_cell_is_text_by_default(string cell, string text) =>
        Assert.Equal([$"1={text}"], Read($"id\ttext\n1\t{cell}\n", Escaped with { Escape = null }));

    [Fact]
    public void An_escape_before_an_ordinary_character_or_the_end_is_text() =>
        Assert.Equal([@"1=C:\new\q", @"2=\"], Read("id,text\n1,C:\\new\\q\n2,\\", Escaped));

    [Fact]
    public void An_escaped_line_end_counts_as_a_line() =>
        Assert.StartsWith("4: expected 2 cells", Read("id,text\n1,a\\\nb\n2\n", Escaped)[1]);

    [Theory]
    [InlineData(",")]
    [InlineData("\t")]
    [InlineData("§")]
    [InlineData("q")]
    public void Any_text_survives_its_escapes(string delimiter)
    {
        var random = new Random(7);
        string[] texts = [.. Enumerable.Range(0, 2000).Select(_ => $"a{random.GetString($"\\\"\r\neqdnQ {delimiter}", random.Next(9))}")];
        var file = new StringBuilder($"id{delimiter}text\n");
        foreach (var text in texts)
        {
            var isQuoted = random.Next(2) == 0;
            var special = isQuoted ? "\\\"" : $"\\\"\r\n{delimiter}";
            var cell = string.Concat(text.Select(next => special.Contains(next) ? $"\\{next}" : $"{next}"));
            file.Append($"1{delimiter}").Append(isQuoted ? $"\"{cell}\"" : cell).Append('\n');
        }

        Assert.Equal(texts.Select(text => $"1={text}"), Read(file.ToString(), Escaped with { Delimiter = delimiter }));
    }
}
