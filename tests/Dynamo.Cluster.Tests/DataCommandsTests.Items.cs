using System.Text.Json.Nodes;

namespace Dynamo.Cluster.Tests;

/// <summary>Sort keys and queries. Most commands run in one shell, to save process starts.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task Items_are_deleted_by_their_own_command_which_not_found_names()
    {
        const string hint = "dynamo: not found: cy in bucket erased "
            + "(the key has items: 'dynamo query' prints them, and 'dynamo delete-items' deletes them)\n";
        string[] shell = ["shell", "--bucket", "erased", "--timeout", "30s"];
        await nodes.Cli.RunOnAsync(Enumerable.Range(8, 4).Select(i => $"put cy --sort {i} --sort-type number v --w 3"), shell);
        await RefusedAsync(1, hint, "delete", "cy", "--bucket", "erased");
        await RefusedAsync(1, hint, "get", "cy", "--bucket", "erased");
        string[] script =
        [
            "delete-items cy --prefix ''", "delete-items cy --above 9", "delete-items cy --above 10 --sort-type number",
            "delete-items cy --json", "delete-items cy", "get cy",
        ];

        var ran = await nodes.Cli.RunOnAsync(script, shell);

        Assert.Equal("deleted 1 item\n{\"key\":\"cy\",\"deleted\":3}\ndeleted 0 items\n", ran.Output);
        Assert.Matches(
            "^dynamo: --prefix is empty.*\ndynamo: nothing was deleted: .*with --sort-type number\n"
            + "dynamo: not found: cy in bucket erased\n$",
            ran.Errors);
    }

    [Fact]
    public async Task Items_are_written_queried_and_listed_apart_from_their_plain_key()
    {
        string[] script =
        [
            "put ann plain", "put ann --sort 10 --sort-type number ten", "put ann --sort 9 --sort-type number nine",
            "put ann --sort 9.0 --sort-type number 'a\e[2J' --blind", "counter incr ann --sort -1 --sort-type number 5",
            "put ann --sort ff00 --sort-type hex binary", "put ann --sort gone x", "delete ann --sort gone",
            "put ann --sort r x", "put ann --sort r x --blind", "resolve ann --sort r", "2", "explain ann --sort r",
            "get ann", "get ann --sort 0xff00 --sort-type hex", "query ann --prefix r",
            "query ann --sort-type number --above -1 --to 9", "query ann --sort-type number --below 9", "list --items",
            "query ann --sort-type number --to 10 --descending --limit 1 --json",
        ];
        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--bucket", "orders", "--timeout", "30s");
        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Contains("key orders/ann[r]: token", ran.Output);
        var lines = ran.Output.Split('\n').SkipWhile(line => line != "plain").ToArray();
        Assert.Equal(["plain", "binary", "r\tx"], lines[..3]);
        Assert.Equal(["9\ta\\x1b[2J", "9\tnine"], lines[3..5].Order(StringComparer.Ordinal));
        Assert.Equal("-1\t5", lines[5]);
        Assert.Equal(
            ["ann", "ann\t0xff00", "ann\tn4998~", "ann\tp5009", "ann\tp5011", "ann\tr"],
            lines[6..12].Order(StringComparer.Ordinal));
        Assert.StartsWith("""{"key":"ann","sort":"10","values":["ten"],"siblings":1,"context":""", lines[12]);

        var token = ran.Errors.Trim().Split(' ')[^1];
        (string Line, string Error)[] mistakes =
        [
            ("list", "list them with --items"), ("list --json", "list them with --items"),
            ("delete ann --sort ''", "--sort is empty"), ("delete ann --sort-type hex", "--sort-type requires --sort"),
            ("get ann --sort gone", "not found: ann[gone] in bucket orders"), ("query ann --from x --sort-type number", "'x' is not a number"),
            ("query ann --from b --to a", "lower bound is above"), ("query ann --from a --above a", "one lower bound"),
            ("query ann --limit 0", "--limit must be at least 1"), ("query ann --after x", "not one of a query"),
            ($"query ann --after {token}", "other direction"),
        ];
        var rest = await nodes.Cli.RunOnAsync(
            [$"query ann --descending --below p5009 --after {token}", .. mistakes.Select(mistake => mistake.Line)],
            "shell", "--bucket", "orders", "--timeout", "30s");
        Assert.Equal(2, rest.Status);
        // A listing prints the pages before its first item.
        Assert.Matches("^n4998~\t5\n(ann\n)?({\"key\":\"ann\"}\n)?$", rest.Output);
        var errors = rest.Errors.TrimEnd().Split('\n');
        Assert.Equal(mistakes.Length, errors.Length);
        Assert.All(mistakes.Zip(errors), pair => Assert.Contains(pair.First.Error, pair.Second));
    }

    [Fact]
    public async Task A_DynamoDB_table_becomes_collections_that_survive_export_and_import()
    {
        string[] numbers = ["10", "-2.5", "9", "1E+1"];
        await File.WriteAllLinesAsync(PathOf("table.json"), numbers.Select(
            n => $$$$"""{"Item":{"pk":{"S":"bob"},"sk":{"N":"{{{{n}}}}"},"v":{"S":"v{{{{n}}}}"}}}"""));
        string[] script =
        [
            "import table.json --key pk --sort sk --value v --bucket table --last-wins", "put bob plain --bucket table",
            "export table.csv --bucket table", "import table.csv --bucket table2", "export table.jsonl --bucket table2",
            "import table.jsonl --bucket table3", "import table.csv --bucket table3 --json",
            "query bob --bucket table3 --sort-type number", "get bob --bucket table3",
        ];
        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--timeout", "30s");
        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Contains("keys: 1 of 3 occurred more than once, such as 'table/bob[p5011]'", ran.Output);
        var summary = JsonNode.Parse(ran.Output.Split('\n').Single(line => line.StartsWith('{')))!;
        Assert.Equal((4, 0), ((int)summary["imported"]!, (int)summary["repeatedKeys"]!));
        Assert.EndsWith("\n-2.5\tv-2.5\n9\tv9\n10\tv1E+1\nplain\n", ran.Output);
    }

    [Fact]
    public async Task An_import_whose_records_replace_each_other_fails_unless_the_last_may_win()
    {
        await File.WriteAllTextAsync(PathOf("orders.csv"), "customer,order\nada,1\nada,2\n");
        string[] import = ["import", "orders.csv", "--key", "customer", "--bucket", "repeats"];

        var outcome = await nodes.Cli.RunAsync(import);

        Assert.Equal(2, outcome.Status);
        Assert.Contains("--last-wins", outcome.Errors);
        await DoneAsync([.. import, "--last-wins"]);
    }

    [Fact]
    public async Task An_import_stores_nothing_if_a_later_file_is_refused_at_its_start()
    {
        await File.WriteAllTextAsync(PathOf("padded.csv"), "k,s\na,01\n");
        await File.WriteAllTextAsync(PathOf("unpadded.csv"), "k,s\na,2\n");

        var outcome = await nodes.Cli.RunAsync("import", "padded.csv", "unpadded.csv", "--key", "k", "--sort", "s", "--bucket", "two");

        Assert.Equal((2, ""), (outcome.Status, outcome.Output));
        Assert.StartsWith("dynamo: unpadded.csv: the sort field", outcome.Errors);
    }

    [Fact]
    public async Task Tuples_are_written_bounded_and_listed_by_their_parts()
    {
        const string types = "--sort-type time --sort-type number";
        string[] script =
        [
            $"put cy a --sort 2030-01-31 --sort 10 {types}", $"put cy b --sort 2030-02-01 --sort 9 {types}",
            $"query cy --to 2030-01-31 {types}", $"query cy --above 2030-01-31 {types} --json", $"list --items {types}",
            "query cy --to 2030-01-31",
        ];
        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--bucket", "tuples", "--timeout", "30s");
        Assert.Equal(2, ran.Status);
        var lines = ran.Output.TrimEnd().Split('\n')[^4..];
        Assert.Equal("2030-01-31T00:00:00.0000000Z 10\ta", lines[0]);
        Assert.Contains("\"sortParts\":[\"2030-02-01T00:00:00.0000000Z\",\"9\"]", lines[1], StringComparison.Ordinal);
        Assert.Equal(["cy\t2030-01-31T00:00:00.0000000Z 10", "cy\t2030-02-01T00:00:00.0000000Z 9"],
            lines[2..].Order(StringComparer.Ordinal));
        Assert.Contains("with --sort-type time", ran.Errors, StringComparison.Ordinal);
    }
}
