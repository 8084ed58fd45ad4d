using Dynamo.Cli.Options;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Paging;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Tests;

public sealed class SortSyntaxTests
{
    [Theory]
    [InlineData("Text", "0x00", "0x00")]
    [InlineData("Hex", "00FF", "0x00ff")]
    [InlineData("Number", "100.0", "100")]
    [InlineData("Number", "-0.050", "-0.05")]
    [InlineData("Number", "0", "0")]
    [InlineData("Number", "1E+100", "0.1E101")]
    [InlineData("Number", "1.2345678901234567890123456789012345678", "0.12345678901234567890123456789012345678E1")]
    [InlineData("Time", "2030-01-31", "2030-01-31T00:00:00.0000000Z")]
    [InlineData("Time", "2030-01-31T09:30+01:00", "2030-01-31T08:30:00.0000000Z")]
    [InlineData("Time", "2030-01-31 09:30:01.5-02", "2030-01-31T11:30:01.5000000Z")]
    public void A_sort_key_is_printed_so_that_it_parses_back(string name, string text, string printed)
    {
        var type = Enum.Parse<SortType>(name);
        var key = SortSyntax.Parse(text, type)!.Value;
        Assert.Equal(printed, SortSyntax.Format(key, type));
        Assert.Equal(key, SortSyntax.Parse(printed, type));
    }

    [Theory]
    [InlineData("Text", "a\e[2J")]
    [InlineData("Number", "17")]
    [InlineData("Number", "p50010")]
    [InlineData("Time", "2030-01-31")]
    public void A_sort_key_of_another_type_is_not_printed_as_this_one(string type, string stored) =>
        Assert.Null(SortSyntax.Format(DynamoSortKey.FromText(stored), Enum.Parse<SortType>(type)));

    [Theory]
    [InlineData("set add k --sort= a b", "--sort has no value.")]
    [InlineData("put k v --sort --json", "--sort has no value.")]
    [InlineData("query k --from --limit=1", "--from has no value.")]
    [InlineData("put k v --sort=--json", null)]
    [InlineData("put k v --sort -5", null)]
    [InlineData("put k -- --sort=", null)]
    public void The_next_word_does_not_replace_a_missing_sort_key(string line, string? mistake) =>
        Assert.Equal(mistake, SortKeyOption.Missing(Invocation.Parse(CommandTree.Create(), line.Split(' ')), line.Split(' ')));

    [Fact]
    public void Every_command_on_a_key_takes_a_sort_key()
    {
        var commands = CommandTree.Create().Subcommands.SelectMany(command => command.Subcommands.Append(command))
            .Where(command => command.Arguments is [{ Name: "key" }, ..]);
        var onCollections = commands.Where(command => command.Options.All(o => o.Name != "--sort"));
        Assert.Equal(["query", "delete-items"], onCollections.Select(command => command.Name));
    }

    [Theory]
    [InlineData("--below 10", "p5009", "--below is no encoded number.*with --sort-type number .*use --sort-type text")]
    [InlineData("--below 90d", "2030-01-31T09:30:00.0000000Z b7", "with --sort-type time")]
    [InlineData("--above 2030-01-31", "2030-01-31T00:00:00.0000000Z", "with --sort-type time")]
    [InlineData("--to bob --to 15", "bob p5005", "part 2 of --to .*with --sort-type number")]
    [InlineData("--to 10 --sort-type number", "9", "with --sort-type text")]
    [InlineData("--from 2030-01-31 --sort-type time", "2030-01-31", "with --sort-type text")]
    [InlineData("--to 10 --sort-type number", "2030-01-31T00:00:00.0000000Z", "with --sort-type time")]
    [InlineData("--to bob --to 15 --sort-type text --sort-type number", "bob 5", "part 2 of --to .*with --sort-type text")]
    [InlineData("--from 2030-02 --sort-type time", "2030-01", "with --sort-type text")]
    [InlineData("--from 2030-02 --sort-type time", "2030/01/05 09:30", "with --sort-type text")]
    [InlineData("--to 10 --sort-type number", "#profile", null)]
    [InlineData("--below 90d", "2030-01-31T09:30:00Z", null)]
    [InlineData("--to bob --to 15 --sort-type text --sort-type number", "bob p5005", null)]
    [InlineData("--below 2030-04", "2030-01-31T00:00:00.0000000Z", null)]
    [InlineData("--to 10 --sort-type number", "p5009 b7", null)]
    [InlineData("--to q --sort-type text", "p5009", null)]
    [InlineData("--to bob", "bob p5005", null)]
    [InlineData("--to 15", "5", null)]
    public void A_bound_in_another_notation_gets_advice(string options, string stored, string? advice)
    {
        var range = new RangeOptions(new SortTypeOption(""));
        var parsed = range.AddTo(new System.CommandLine.Command("query")).Parse(options);
        var query = range.QueryOf(parsed, new DynamoKey("k"));

        var refusal = Record.Exception(() => SortBounds.Require(query, stored, isDelete: false));

        if (advice is null) Assert.Null(refusal);
        else Assert.Matches(advice, refusal.Message);
    }

    [Theory]
    [InlineData("--to 5", "p5005 x", true)]
    [InlineData("--to 5", "p5005", true)]
    [InlineData("--to 5", "p50051", false)]
    [InlineData("--above 5", "p5005 x", false)]
    [InlineData("--above 5", "p5005", false)]
    [InlineData("--above 5", "p50051", true)]
    public void A_number_as_a_bound_stands_for_all_tuples_that_begin_with_it(string bound, string stored, bool isSelected)
    {
        var range = new RangeOptions(new SortTypeOption(""));
        var parsed = range.AddTo(new System.CommandLine.Command("query")).Parse($"{bound} --sort-type number");

        Assert.Equal(isSelected, range.QueryOf(parsed, new DynamoKey("k")).ToRange().Contains(DynamoSortKey.FromText(stored).Bytes.Span));
    }

    [Theory]
    [InlineData("2030")]
    [InlineData("2030-01-31T09:3")]
    [InlineData("2030-01-31T09:30Z")]
    [InlineData("2030-01-31T10:30+01:00")]
    public void A_prefix_is_the_beginning_of_a_time_or_a_whole_one(string prefix)
    {
        var range = new RangeOptions(new SortTypeOption(""));
        var parsed = range.AddTo(new System.CommandLine.Command("query")).Parse($"--prefix {prefix} --sort-type time");

        Assert.True(range.QueryOf(parsed, new DynamoKey("k")).ToRange().Contains("2030-01-31T09:30:00.0000000Z p5007"u8));
    }

    [Fact]
    public void Sort_types_are_completed() =>
        Assert.Contains("number", CommandTree.Create().Parse("get k --sort-type n").GetCompletions().Select(c => c.Label));
}
