using Dynamo.Cli.Options;
using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Tests;

public sealed class MistakeTests
{
    [Theory]
    [InlineData("frob")]
    [InlineData("x")]
    [InlineData("''")]
    public void A_word_that_is_no_command_gets_the_list(string line) =>
        Assert.Contains("is not a command: expected one of up, down,", MistakeIn(line), StringComparison.Ordinal);

    [Theory]
    [InlineData("""put k {"name": "Ada"}""", true)]
    [InlineData("put k name:Ada city:Oslo", true)]
    [InlineData("register set k two words", true)]
    [InlineData("get k other", false)]
    [InlineData("put k v --w many", false)]
    public void A_value_that_was_split_gets_the_hint_to_quote_it(string line, bool hasHint) =>
        Assert.Equal(hasHint, MistakeIn(line).Contains("Quote a value", StringComparison.Ordinal));

    private static string MistakeIn(string line) => CommandLine.Mistake(Invocation.Parse(CommandTree.Create(), ShellWords.Of(line)));
}
