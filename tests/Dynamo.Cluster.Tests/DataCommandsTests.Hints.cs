namespace Dynamo.Cluster.Tests;

/// <summary>The slips of a new user, and what the commands say about them.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task Use_sets_the_bucket_of_later_lines_unless_they_name_one()
    {
        string[] script =
        [
            "put k first", "use 'used b'", "put k second", "get k", "get k --bucket started", "get gone",
        ];

        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--bucket", "started");

        Assert.EndsWith("\nsecond\nfirst\n", ran.Output);
        Assert.Equal((1, "dynamo: not found: gone in bucket used b\n"), (ran.Status, ran.Errors));
    }

    [Theory]
    [InlineData("use two words")]
    [InlineData("use 'open")]
    [InlineData("use ''")]
    [InlineData("use")]
    public async Task A_script_ends_at_a_use_that_fails(string line)
    {
        var ran = await nodes.Cli.RunOnAsync([line, "put misplaced 1"], "shell");

        Assert.Equal((2, ""), (ran.Status, ran.Output));
        Assert.EndsWith("; the script ends here\n", ran.Errors);
    }

    [Fact]
    public async Task An_export_that_was_typed_for_an_import_keeps_the_file()
    {
        var (file, kept) = (Path.Combine(nodes.Cli.Folder, "mine.csv"), Path.Combine(nodes.Cli.Folder, "replaced-mine.csv"));
        await File.WriteAllTextAsync(file, "id,name\n1,Ada\n");

        var ran = await nodes.Cli.RunAsync("export", file, "--bucket", "unused");

        Assert.Equal(0, ran.Status);
        Assert.Contains($"is kept as {kept}.", ran.Errors);
        Assert.Equal("id,name\n1,Ada\n", await File.ReadAllTextAsync(kept));
    }

    [Fact]
    public async Task An_index_on_a_field_in_the_wrong_case_is_told_from_its_declaration_on()
    {
        const string note = "no record has the field State, but some have state, which differs in case";
        await DoneAsync("put", "o1", """{"state":"open"}""", "--bucket", "cased");
        string[] script = ["admin index cased state --path State", "admin status", "admin index cased stat", "admin drop-index cased state"];

        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--timeout", "30s");

        Assert.Equal(2, ran.Output.Split('\n').Count(line => line.EndsWith(note, StringComparison.Ordinal)));
        Assert.Equal("dynamo: bucket cased has no index called stat (its declared indexes: state)\n", ran.Errors);
    }
}
