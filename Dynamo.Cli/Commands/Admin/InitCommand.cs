using System.CommandLine;
using System.Globalization;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin init`.</summary>
internal static class InitCommand
{
    public static Command Create()
    {
        var copies = new Option<bool>("--from-copies") { Description = "Create it from the stores that have the file is-a-copy." };
        var yes = new Option<bool>("--yes") { Description = "With --from-copies, go on without the members that do not run." };
        var command = new Command("init", "Creates a cluster of the waiting founders. Changes nothing if it exists.") { copies, yes };
        return AdminCall.Make(command, async call =>
        {
            if (call.Get(yes) && !call.Get(copies)) throw new UsageException("--yes requires --from-copies");
            var contact = await call.AwaitContactAsync();
            Print(call, await (call.Get(copies)
                ? call.Admin.InitFromCopiesAsync(contact, call.Get(yes), call.GossipTimeout, call.Cancellation)
                : call.Admin.InitAsync(contact, call.GossipTimeout, call.Cancellation)));
            return ExitCodes.Done;
        });
    }

    private static void Print(AdminCall call, InitResult cluster)
    {
        if (!call.IsJson)
        {
            var what = cluster.IsNew ? "created" : "exists already";
            Console.Out.WriteLine(TerminalText.Line($"cluster {cluster.Name} {what}: id {cluster.Id}"));
            return;
        }
        JsonLine.Print(json =>
        {
            json.WriteString("cluster", cluster.Name);
            // As a number it would lose digits in JavaScript.
            json.WriteString("id", cluster.Id.ToString(CultureInfo.InvariantCulture));
            json.WriteBoolean("created", cluster.IsNew);
        });
    }
}
