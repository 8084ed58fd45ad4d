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
            "Links another data centre, or updates its address, and waits until both are in sync.") { address, limit };
        return AdminCall.Make(command, async call =>
        {
            var newcomer = CommandLine.Address(call.Get(address)!);
            var (contact, _) = await call.FindFormedAsync();
            var name = await call.Admin.LinkAsync(contact, newcomer, call.GossipTimeout, call.Cancellation);
            call.Steps.Done($"the link to {name}");
            if (!call.IsJson)
                Console.Out.WriteLine(TerminalText.Line($"{name} is linked; copying goes on if you stop waiting"));
            await WaitAsync(progress => call.Admin.SyncAsync(contact, name, Of(call, limit), progress, call.Cancellation));
            foreach (var warning in await call.Admin.CompareDefaultAccessAsync(contact, call.GossipTimeout, call.Cancellation))
                LiveLine.Warn($"warning: {warning}");
            return await PrintAsync(call, contact, $"{name} is in sync");
        });
    }

    public static Command Sync()
    {
        var (name, limit) = (Name(), Limit());
        var merge = CommandLine.Flag(
            "--merge", "In a data centre that was started from copies: send its keys, also deleted ones.");
        var command = new Command(
            "sync", "Waits until this data centre and another have each other's data so far.") { name, limit, merge };
        return AdminCall.Make(command, async call =>
        {
            var ((contact, _), peer) = (await call.FindFormedAsync(), call.Get(name)!);
            if (call.Get(merge)) await MergeAsync(call, contact, peer);
            await WaitAsync(progress => call.Admin.SyncAsync(contact, peer, Of(call, limit), progress, call.Cancellation));
            return await PrintAsync(call, contact, $"{peer} is in sync");
        });
    }

    public static Command Unlink()
    {
        var (name, limit) = (Name(), Limit());
        var command = new Command(
            "unlink", "Syncs with a data centre, then unlinks it from all. Name this one to retire it.") { name, limit };
        return AdminCall.Make(command, async call =>
        {
            var ((contact, _), leaving) = (await call.FindFormedAsync(), call.Get(name)!);
            var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
            if (leaving != here.Name && here.Links.Count > 1 && here.Links.Any(link => link.Name == leaving))
            {
                Warn($"{leaving} will be unlinked{From(here, leaving)}; "
                    + $"to retire {here.Name} instead, interrupt this and run 'dynamo admin unlink {here.Name}'");
            }
            await WaitAsync(progress =>
                call.Admin.UnlinkAsync(contact, leaving, Of(call, limit), progress, call.Cancellation));
            call.Steps.Done($"the unlink of {leaving}");
            return await PrintAsync(call, contact, $"{leaving} is unlinked{From(here, leaving)}");
        });
    }

    public static Command ForceUnlink()
    {
        var (name, confirm) = (Name(), new Confirmation());
        var command = new Command("force-unlink", "Gives up a lost data centre and its unsent writes.") { name, confirm.Yes };
        return AdminCall.Make(command, async call =>
        {
            var ((contact, _), lost) = (await call.FindFormedAsync(), call.Get(name)!);
            var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
            var link = here.Links.FirstOrDefault(l => l.Name == lost);
            var alive = here.Links.FirstOrDefault(l => l.Failure is null && (l == link || lost == here.Name));
            confirm.Require(call, alive is null ? null : $"{alive.Name} is alive", $"Use 'dynamo admin unlink {lost}'");
            await call.Admin.ForceUnlinkAsync(contact, lost, call.GossipTimeout, call.Cancellation);
            call.Steps.Done($"the unlink of {lost}");
            var kept = link?.ReceivedUpTo is { } point ? $"; its writes before {LinkText.Of(point)} are here" : "";
            return await PrintAsync(call, contact, $"{lost} is unlinked{From(here, lost)}{kept}");
        });
    }

    // A merge cannot be undone, so the sync's own refusal of a wrong name comes first.
    private static async Task MergeAsync(AdminCall call, NodeAddress contact, string peer)
    {
        var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
        _ = DynamoAdmin.LinkTo(here, peer);
        await call.Admin.MergeCopiesAsync(contact, call.GossipTimeout, call.Cancellation);
        if (here.IsHeld) call.Steps.Done($"the merge of the copies in {here.Name}");
    }

    // With two data centres the other one is obvious.
    private static string From(DatacenterInfo here, string leaving) => here.Links.Count < 2 ? ""
        : " from " + string.Join(" and ", here.Links.Select(link => link.Name).Prepend(here.Name).Except([leaving]));

    private static void Warn(string text) => Console.Error.WriteLine(TerminalText.Line($"dynamo: {text}"));

    private static async Task WaitAsync(Func<Action<LinkInfo>, Task> wait)
    {
        var text = "waiting";
        await using var line = new LiveLine(() => text, logs: true);
        await wait(link => text = LinkText.StateOf(link));
    }

    private static async Task<int> PrintAsync(AdminCall call, NodeAddress contact, string outcome)
    {
        var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
        if (here.WhyIncomplete is { } incomplete) Warn(incomplete);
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
