using System.CommandLine;
using Dynamo.Cli.Commands;
using Dynamo.Cli.Commands.Admin;
using Dynamo.Cli.Commands.Data;
using Dynamo.Cli.Shared;
using Dynamo.Host;

namespace Dynamo.Cli;

/// <summary>All commands of <c>dynamo</c>. docs/reference/cli.md is generated from this tree.</summary>
internal static class CommandTree
{
    public static RootCommand Create()
    {
        var root = new RootCommand($"Runs, queries and administers an AkkaDynamo cluster. {TlsFromEnvironment.Help}")
        {
            UpCommand.Create(), DownCommand.Create(),
            PutCommand.Create(), GetCommand.Create(), DeleteCommand.Create(), ResolveCommand.Create(),
            QueryCommand.Create(), DeleteItemsCommand.Create(),
            FindCommand.Create(), ListCommand.Create(), WatchCommand.Create(),
            ImportCommand.Create(), ExportCommand.Create(),
            CounterCommand.Create(), SetCommand.Create(), RegisterCommand.Create(), FlagCommand.Create(),
            MapCommand.Create(),
            ExplainCommand.Create(), AdminCommand.Create(), CredentialsCommand.Create(), BenchCommand.Create(),
            CompletionCommand.Create(),
        };
        root.Subcommands.Add(ShellCommand.Create(root));
        HelpAliases.RemoveSlashed(root);
        return root;
    }
}
