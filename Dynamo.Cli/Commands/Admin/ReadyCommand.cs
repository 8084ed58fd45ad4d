using System.CommandLine;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin ready`.</summary>
internal static class ReadyCommand
{
    public static Command Create() => AdminCall.Make(
        new Command("ready", "Says whether the contact takes requests, for a health check without HTTP. Exits 3 if not."), RunAsync);

    private static async Task<int> RunAsync(AdminCall call)
    {
        var (contact, cluster) = await call.FindAsync();
        var why = Readiness.WhyNot(await call.Admin.StatusAsync(contact, call.Timeout, call.Cancellation))
            ?? await call.Admin.Nodes.WhyUnreadyAsync(contact, call.Timeout, call.Cancellation);
        if (call.IsJson) PrintJson(cluster.Node.Name, why);
        else Console.Out.WriteLine(TerminalText.Line($"{cluster.Node} {why ?? "is ready"}"));
        return why is null ? ExitCodes.Done : ExitCodes.Failed;
    }

    private static void PrintJson(string node, string? why) => JsonLine.Print(json =>
    {
        json.WriteString("node", node);
        json.WriteBoolean("ready", why is null);
        json.WriteString("reason", why);
    });
}
