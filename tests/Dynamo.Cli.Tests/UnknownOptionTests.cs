using System.CommandLine;
using Dynamo.Cli.Commands;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Tests;

public sealed class UnknownOptionTests
{
    [Theory]
    [InlineData("put k --blnd", "--blnd")]
    [InlineData("put k --if-absnt apple", "--if-absnt")]
    [InlineData("put k apple --blnd", "--blnd")]
    [InlineData("put --blnd", "--blnd")]
    [InlineData("put k -- --blnd", null)]
    [InlineData("put k -5", null)]
    [InlineData("put k --", null)]
    [InlineData("put k apple --blind", null)]
    [InlineData("put k apple --bucket --odd", null)]
    [InlineData("put k apple --bucket=--odd", null)]
    public void A_misspelled_option_is_not_taken_as_a_value(string words, string? unknown)
    {
        var parsed = Invocation.Parse(new RootCommand { PutCommand.Create() }, words.Split(' '));
        var mistake = CommandLine.UnknownOption(parsed);
        if (unknown is null) Assert.Null(mistake);
        else Assert.StartsWith($"there is no option {unknown}.", mistake, StringComparison.Ordinal);
    }

    [Fact]
    public void A_word_with_a_slash_does_not_ask_for_help()
    {
        var parsed = Invocation.Parse(CommandTree.Create(), ["put", "/h", "/?"]);

        Assert.Equal(("/h", "/?"), (parsed.GetValue<string>("key"), parsed.GetValue<string>("value")));
    }
}
