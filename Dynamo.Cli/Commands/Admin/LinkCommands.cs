using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin link`, `sync`, `unlink` and `force-unlink`.</summary>
internal static class LinkCommands
{
    public static Command Link()
    {
        var (address, limit) =
            (new Argument<string>("address") { Description = "host:port of a node of the other cluster." }, Limit());
        var command = new Command("link",
            "Links another data centre, and waits until both have each other's data.") { address, limit };
        return AdminCall.Make(command, async call =>
        {
            var newcomer = CommandLine.Address(call.Get(address)!);
            var (contact, _) = await call.FindAsync();
            var name = await call.Admin.LinkAsync(contact, newcomer, call.GossipTimeout, call.Cancellation);
            if (!call.IsJson)
                Console.Out.WriteLine(TerminalText.Line($"{name} is linked; copying goes on if you stop waiting"));
            await WaitAsync(progress => call.Admin.SyncAsync(contact, name, Of(call, limit), progress, call.Cancellation));
            return await PrintAsync(call, contact, $"{name} is in sync");
        });
    }

    public static Command Sync() => Waiting(
        "sync", "Waits until this data centre and another have each other's writes so far.", "is in sync", admin =>
            admin.SyncAsync);

    public static Command Unlink() => Waiting(
        "unlink", "Syncs with a data centre, then unlinks it. Both keep their data.", "is unlinked", admin =>
            admin.UnlinkAsync);

    public static Command ForceUnlink()
    {
        var (name, confirm) = (Name(), new Confirmation());
        var command = new Command("force-unlink", "Gives up a lost data centre and its unsent writes.") { name, confirm.Yes };
        return AdminCall.Make(command, async call =>
        {
            var ((contact, _), lost) = (await call.FindAsync(), call.Get(name)!);
            var link = (await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation)).Links.FirstOrDefault(
                l => l.Name == lost);
            confirm.Require(call, link is { Failure: null } ? $"{lost} is alive" : null, $"Use 'dynamo admin unlink {lost}'");
            await call.Admin.ForceUnlinkAsync(contact, lost, call.GossipTimeout, call.Cancellation);
            var kept = link?.ReceivedUpTo is { } point ? $"; its writes before {LinkText.Of(point)} are here" : "";
            return await PrintAsync(call, contact, $"{lost} is unlinked{kept}");
        });
    }

    private delegate Task Wait(
        NodeAddress contact, string name, TimeSpan limit, Action<LinkInfo> progress, CancellationToken stop);

    private static Command Waiting(string verb, string description, string outcome, Func<DynamoAdmin, Wait> wait)
    {
        var (name, limit) = (Name(), Limit());
        return AdminCall.Make(new Command(verb, description) { name, limit }, async call =>
        {
            var (contact, _) = await call.FindAsync();
            await WaitAsync(
                progress => wait(call.Admin)(contact, call.Get(name)!, Of(call, limit), progress, call.Cancellation));
            return await PrintAsync(call, contact, $"{call.Get(name)} {outcome}");
        });
    }

    private static async Task WaitAsync(Func<Action<LinkInfo>, Task> wait)
    {
        var text = "waiting";
        await using var line = new LiveLine(() => text, logs: true);
        await wait(link => text = LinkText.StateOf(link));
    }

    private static async Task<int> PrintAsync(AdminCall call, NodeAddress contact, string outcome)
    {
        var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
        if (call.IsJson) JsonLine.Print(json => json.WriteLinks(here));
        else Console.Out.WriteLine(TerminalText.Line(outcome));
        return ExitCodes.Done;
    }

    private static Argument<string> Name() => new("datacenter") { Description = "Its cluster name." };

    private static Option<TimeSpan?> Limit() => new("--for")
    {
        Description = "Exit 3 after this time. Default: never.",
        CustomParser = argument => CommandLine.ParseDuration(argument, "--for"),
    };

    private static TimeSpan Of(AdminCall call, Option<TimeSpan?> limit) => call.Get(limit) ?? TimeSpan.MaxValue;
}
