using Dynamo.Hosting.Hocon;

namespace Dynamo.Hosting.Tests;

public sealed class HoconErrorTests
{
    [Theory]
    [InlineData("x {\n  a = 1\n", "1:3: unclosed '{'")]
    [InlineData("a = 1\nb = [1, 2", "2:5: unclosed '['")]
    [InlineData("a { b = [1, 2 }", "1:9: unclosed '['")]
    [InlineData("a = 1\nb = \"open\nc = 2", "2:5: unterminated string")]
    [InlineData("a = 1\nb = \"open", "2:5: unterminated string")]
    [InlineData("a = \"\"\"open\n\"\"", "1:5: unterminated \"\"\" string")]
    [InlineData("a = 1\n}\nb = 2", "2:1: this '}' closes nothing")]
    [InlineData("a = b } c", "1:7: this '}' closes nothing")]
    [InlineData("{ a = 1 } b = 2", "1:11: nothing may follow the last '}'")]
    public void Unclosed_and_doubly_closed_text_is_refused_with_its_place(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("a = 1,, b = 2", "1:7: unexpected ','")]
    [InlineData("a = [1,, 2]", "1:8: unexpected ','")]
    public void A_doubled_comma_is_refused(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("a", "1:1: 'a' has no value: expected '= …' or '{ … }'")]
    [InlineData("a = 1\nb.c\nd = 2", "2:1: 'b.c' has no value")]
    [InlineData("a b\nc = 2", "1:1: 'a b' has no value")]
    [InlineData("a { b }", "1:5: 'b' has no value")]
    [InlineData("a =", "1:3: 'a' has no value on its line")]
    [InlineData("a =\nb = 2", "1:3: 'a' has no value on its line")]
    [InlineData("a =\nb.c {\n d = 2 }", "1:3: 'a' has no value on its line")]
    [InlineData("a =\nb += 2", "1:3: 'a' has no value on its line")]
    [InlineData("x { a = }", "1:7: 'a' has no value on its line")]
    [InlineData("a = , b = 1", "1:3: 'a' has no value on its line")]
    [InlineData("= 1", "1:1: expected a key, found '='")]
    [InlineData("a. = 1", "1:3: expected a key, found a blank")]
    [InlineData("a.= 1", "1:3: expected a key, found '='")]
    [InlineData("a.", "1:3: expected a key, found the end of the text")]
    [InlineData("a..b = 1", "1:3: expected a key, found '.'")]
    [InlineData("*a = 1", "1:1: expected a key, found '*'")]
    public void A_key_without_a_value_is_refused_and_so_is_a_value_without_a_key(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("a = 1\nb = x*y", "2:6: '*' is not allowed in an unquoted value")]
    [InlineData("a = *x", "1:5: expected a value, found '*': quote strings that contain this character")]
    [InlineData("a = 127.0.0.1:7100", "1:14: unexpected ':': quote the value, or start the next key on a new line")]
    [InlineData("a = 1 b = 2", "1:9: unexpected '=': quote the value, or start the next key on a new line")]
    [InlineData("a = http://x", "1:9: unexpected ':': quote the value")]
    [InlineData("a = [1 : 2]", "1:8: unexpected ':': quote the value")]
    [InlineData("a = {b = 1} 2", "1:13: cannot concatenate values of different types")]
    [InlineData("a = [1] b", "1:9: cannot concatenate values of different types")]
    [InlineData("a = \"C:\\data\"", "1:8: invalid escape '\\d': write a backslash as '\\\\', or use '/' in paths")]
    [InlineData("a = \"\\u12x4\"", "1:6: expected four hexadecimal digits after \\u")]
    public void A_value_that_would_be_misread_is_refused(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("a = 1\nb = ${not.there}", "2:5: ${not.there} is neither a setting nor an environment variable")]
    [InlineData("a = ${b", "1:5: expected ${path}")]
    [InlineData("a = ${}", "1:5: expected ${path}")]
    [InlineData("a = $b", "1:5: '$' is not allowed in an unquoted value")]
    [InlineData("a = ${b}\nb = ${a}", "refers to itself")]
    [InlineData("a { b = ${a} }", "refers to itself")]
    [InlineData("a = ${a}2", "1:5: ${a} refers to itself")]
    public void A_dangling_reference_is_named(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("x")]
    [InlineData("[1]")]
    [InlineData("{ b = 1 }")]
    public void Exponential_expansion_is_refused(string start) =>
        AssertRefused($"a = {start}" + string.Concat(Enumerable.Repeat("\na = ${a}${a}", 60)), "expands to more than");

    [Fact]
    public void Text_that_nests_too_deep_is_refused()
    {
        AssertRefused("a = " + new string('[', 100_000), "1:104: nested more than 100 deep");
        AssertRefused(string.Concat(Enumerable.Repeat("a {", 100_000)), "nested more than 100 deep");
    }

    [Theory]
    [InlineData("a = 1\r\nb = [\r\n\r\n  1,, 2]", "4:5: unexpected ','")]
    [InlineData("\uFEFFa = 1,, b = 2", "1:7: unexpected ','")]
    [InlineData("\t\ta = 1,,", "1:9: unexpected ','")]
    [InlineData("# {\n// \"\na = \"\"\"\n{\n\"\"\"\nb = }", "6:3: 'b' has no value on its line")]
    public void Lines_and_columns_are_counted_as_in_an_editor(string text, string said) => AssertRefused(text, said);

    [Fact]
    public void Any_text_is_read_or_refused_with_its_place()
    {
        string[] tokens =
        [
            "a", "b", ".", " ", "\n", "=", ":", "+=", "{", "}", "[", "]", ",", "\"q\"", "\"", "\"\"\"t\"\"\"", "${a}", "${?b}", "${a.b}", "\t", "#", "//",
            "1", "null", "#c\n", "\\", "$", "a=1\n", "b=${a}\n", "a { b = 2 }\n", "a = [ ]\n", "c = [1, { d = ${a} }]\n", "\r\n",
        ];
        for (var seed = 0; seed < 30_000; seed++)
        {
            var random = new Random(seed);
            var text = string.Concat(Enumerable.Range(0, random.Next(1, 14)).Select(_ => tokens[random.Next(tokens.Length)]));
            try
            {
                HoconReader.ReadText(text, "t", "").ToConfig().ToString();
            }
            catch (BadConfigException e)
            {
                Assert.True(System.Text.RegularExpressions.Regex.IsMatch(e.Message, "^t:[0-9]+:[0-9]+: [^\n]+$"), $"seed {seed}: {text}: {e.Message}");
            }
        }
    }

    private static void AssertRefused(string text, string said)
    {
        var message = Assert.Throws<BadConfigException>(() => HoconReader.ReadText(text, "node.conf", "")).Message;
        Assert.Contains(said, message, StringComparison.Ordinal);
        Assert.StartsWith("node.conf:", message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }
}
