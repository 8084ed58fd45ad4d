using System.CommandLine;
using Dynamo.Cli.Shell;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

public sealed class CommandTableTests
{
    private readonly RootCommand _root = CommandTree.Create();

    [Fact]
    public void Every_command_is_in_the_table()
    {
        var lines = CommandTable.Rows.Select(row => row.Line).Concat(CommandTable.Reads).Concat(CommandTable.Local);
        var listed = lines.Select(line => Parse(line).CommandResult.Command).ToHashSet();

        var missing = Leaves(_root, "dynamo").Where(leaf => !listed.Contains(leaf.Command)).Select(leaf => leaf.Name).ToArray();

        Assert.True(missing.Length == 0, $"add to tests/Support/CommandTable.cs: {string.Join(", ", missing)}");
        Assert.All(listed, command => Assert.Empty(command.Subcommands));
    }

    [Fact]
    public void Every_row_is_a_valid_command_line() => Assert.All(CommandTable.Rows, row =>
    {
        Assert.Empty(Parse(row.Line).Errors);
        if (row.Proof is { } proof) Assert.Empty(Parse(proof.Line).Errors);
    });

    private static IEnumerable<(Command Command, string Name)> Leaves(Command command, string name) =>
        command.Subcommands.Count == 0
            ? [(command, name)]
            : command.Subcommands.SelectMany(child => Leaves(child, $"{name} {child.Name}"));

    private ParseResult Parse(string line) => Invocation.Parse(_root, line.Split(' '));
}
