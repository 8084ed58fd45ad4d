using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin drain`.</summary>
internal static class DrainCommand
{
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(60);

    public static Command Create()
    {
        var node = new Argument<string>("node") { Description = "The node's name." };
        var off = CommandLine.Flag("--off", "End the drain: the node coordinates requests again.");
        var limit = new Option<TimeSpan?>("--for") { Description = "How long to wait for the drain: 500ms, 3s, 1m. Default 60s.", CustomParser = argument => CommandLine.ParseDuration(argument, "--for") };
        return AdminCall.Make(new Command("drain", "Prepares a node for a restart: it rejects new requests and hands off its hints. Exits 3 on timeout.") { node, off, limit }, async call =>
        {
            var cluster = await call.ClusterAsync();
            var (member, isOn) = (AdminCall.Members(cluster, [call.Get(node)!])[0], !call.Get(off));
            var state = await DrainAsync();
            call.Steps.Done($"the drain of {member.Id}");
            if (isOn && !state.IsDone)
                state = await new ClusterPoll(call, cluster).UntilAsync((_, _) => DrainAsync(), s => s.IsDone, call.Get(limit) ?? Usual);
            if (call.IsJson) PrintJson(member.Id.Name, state);
            else if (!isOn && state.IsOn) Console.Out.WriteLine($"{member.Id} is stopping; its restart ends the drain");
            else Console.Out.WriteLine(Sentence(member.Id.Name, state));
            return !isOn || state.IsDone ? ExitCodes.Done : ExitCodes.Failed;

            Task<DrainState> DrainAsync() => call.Admin.DrainAsync(member.Address, isOn, call.Timeout, call.Cancellation);
        });
    }

    private static string Sentence(string node, DrainState state)
    {
        if (!state.IsOn) return $"{node} coordinates requests";
        return state.IsDone
            ? $"{node} is drained and can be restarted; a restart or --off ends the drain"
            : $"{node} is still draining: {state.InFlight} requests in flight, {state.HintsHeld} undelivered hints; hints survive a restart";
    }

    private static void PrintJson(string node, DrainState state) => JsonLine.Print(json =>
    {
        json.WriteString("node", node);
        json.WriteBoolean("draining", state.IsOn);
        json.WriteNumber("inFlight", state.InFlight);
        json.WriteNumber("hints", state.HintsHeld);
    });
}
