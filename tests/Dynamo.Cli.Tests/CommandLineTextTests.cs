using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Tests;

public sealed class CommandLineTextTests
{
    [Theory]
    [InlineData("c3a4", "ä")]
    [InlineData("ff01", "0xff01")]
    [InlineData("610a62", "0x610a62")]
    [InlineData("c29b", "0xc29b")]
    [InlineData("efbfbd", "0xefbfbd")]
    [InlineData("30783431", "0x41")]
    public void A_listed_key_parses_back(string hex, string listed)
    {
        var key = Convert.FromHexString(hex);
        Assert.Equal(listed, KeySyntax.Format(key));
        Assert.Null(CommandLine.NoText([listed]));
        Assert.Equal(key, KeySyntax.Parse(listed, KeySyntax.LooksBinary(listed), "b").Bytes.ToArray());
        Assert.Equal(key, KeySyntax.Parse(KeySyntax.Format(key, asHex: true), isHex: true, "b").Bytes.ToArray());
        Assert.Equal(key, KeySyntax.Parse(hex, isHex: true, "b").Bytes.ToArray());
    }

    [Fact]
    public void Control_characters_are_escaped()
    {
        const string stored = "ä\e[2J\u009b\r\t\r\n";
        Assert.Equal(@"ä\x1b[2J\x9b\x0d\x09\x0d\x0a", TerminalText.Line(stored));
        Assert.Equal(@"a\u202egnp.exe", TerminalText.Line("a\u202egnp.exe"));
        Assert.Equal(@"ä\x1b[2J\x9b\x0d" + "\t\r\n", TerminalText.Escape(stored, keepsLayout: true));
    }

    [Theory]
    [InlineData("a:1 b:2 c:3", "x:9", "a:1, b:2,", "c:3")]
    [InlineData("x:9 y:8", "x:9,y:8\r")]
    [InlineData("", " ")]
    public void Contacts_come_from_options_or_the_environment(string all, string variable, params string[] options) =>
        Assert.Equal(all, string.Join(' ', Contacts.Parse(options, variable)));

    [Theory]
    [InlineData("--contact is empty", "x:9", "")]
    [InlineData("DYNAMO_CONTACT: 'y' is not", "x:9,y")]
    public void Bad_contacts_never_select_another_cluster(string error, string variable, params string[] options) =>
        Assert.StartsWith(error, Assert.Throws<UsageException>(() => Contacts.Parse(options, variable)).Message);
}
