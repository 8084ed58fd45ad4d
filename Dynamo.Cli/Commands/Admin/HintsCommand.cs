using System.CommandLine;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Documents;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin hints`.</summary>
internal static class HintsCommand
{
    private const string Description = "Shows pending hints by holder and owner; exits 3 if a node does not respond.";

    public static Command Create() =>
        AdminCall.Make(new Command("hints", Description), async call =>
        {
            var held = await HintsDocument.ReadAsync(call.Admin, await call.FormedClusterAsync(), call.Timeout, call.Cancellation);
            if (call.IsJson) JsonLine.PrintDocument(held);
            else PrintTable(held);
            return held.Nodes.All(holder => holder.Answers) ? ExitCodes.Done : ExitCodes.Failed;
        });

    private static void PrintTable(HintsDocument held)
    {
        if (held.Hints > 0)
        {
            var table = Tables.New(("node", false), ("keeps for", false), ("hints", true));
            foreach (var holder in held.Nodes)
                foreach (var (owner, hints) in holder.For) table.Add(holder.Node, owner, hints.ToString());
            Tables.Print(table);
        }
        var silent = held.Nodes.Where(h => !h.Answers).Select(h => h.Node).ToArray();
        if (silent.Length > 0) Console.Out.WriteLine($"no answer from {string.Join(", ", silent)}: their hints are not counted");
        Console.Out.WriteLine($"{held.Hints} {(held.Hints == 1 ? "hint" : "hints")} in total");
    }
}
