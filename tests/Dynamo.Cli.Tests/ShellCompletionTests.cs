using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Tests;

public sealed class ShellCompletionTests
{
    [Theory]
    [InlineData("use ", "carts")]
    [InlineData("use ca", "carts")]
    [InlineData("get k --bucket ", "carts")]
    [InlineData("put 'a b' v --bucket=c", "--bucket=carts")]
    [InlineData("import users.csv --bucket c", "carts")]
    [InlineData("admin bucket ", "carts")]
    [InlineData("admin drop-bucket --yes c", "carts")]
    public void A_bucket_is_completed_wherever_one_is_expected(string text, string expected) =>
        Assert.Equal([expected], Complete(text, () => ["carts"]));

    [Theory]
    [InlineData("ge", "get")]
    [InlineData("get ", "--bucket")]
    [InlineData("get k --bucket carts ", "--json")]
    [InlineData("admin bucket --", "--ttl")]
    [InlineData("admin bucket carts ", "--ttl")]
    [InlineData("put k 'two ", "--bucket")]
    public void Other_words_are_completed_without_the_cluster(string text, string expected) =>
        Assert.Contains(expected, Complete(text, () => throw new InvalidOperationException("the cluster was asked")));

    [Theory]
    [InlineData("old carts")]
    [InlineData("'tis \"new\"")]
    public void A_completed_name_is_read_as_one_word(string name)
    {
        var line = "use " + Assert.Single(Complete("use ", () => [name]));

        Assert.Equal(["use", name], ShellWords.Of(line));
        Assert.Equal("use ".Length, ShellWords.StartOfLast(line));
    }

    [Fact]
    public void A_name_that_could_control_the_terminal_is_not_offered() =>
        Assert.Empty(Complete("use ", () => ["a\e[2J"]));

    [Fact]
    public void A_name_that_would_escape_the_next_space_is_not_offered() =>
        Assert.Empty(Complete("use ", () => [@"end\"]));

    [Theory]
    [InlineData("carts", "cards", "car")]
    [InlineData("x😀", "x😁", "x")]
    [InlineData("😀a", "😀b", "😀")]
    public void Several_names_are_completed_up_to_a_whole_character(string first, string second, string shared) =>
        Assert.Equal(shared, LineEditor.SharedPrefix(first, second));

    [Fact]
    public void Without_a_cluster_no_bucket_is_offered() =>
        Assert.Empty(Complete("use ", () => throw new FailedException("the cluster is not running")));

    private static string[] Complete(string text, Func<IReadOnlyList<string>> buckets) =>
        [.. new ShellCompletion(CommandTree.Create(), buckets).Of(text)];
}
