using System.CommandLine;
using System.Diagnostics;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin transfers`.</summary>
internal static class TransfersCommand
{
    private const string Cleared = "the plan was cleared, or dropped by a later change: see 'dynamo admin status'";

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var watch = Watch.Option();
        var wait = CommandLine.Flag("--wait", "First wait until the committed plan and its handoffs have ended. "
            + "Exits 3 if the plan is cleared, or it or a handoff waits for a member that is down.");
        const string Description = "Shows partitions in transfer: source, target, amount, rate, and what each waits for.";
        return AdminCall.Make(new Command("transfers", Description) { watch, wait }, call =>
        {
            if (call.Get(wait))
                return call.Get(watch) is null ? WaitAsync(call) : throw new UsageException("--wait cannot be combined with --watch");
            var (forecast, clock) = (new TransferForecast(), Stopwatch.StartNew());
            return Watch.RunAsync(call.Get(watch), call.Cancellation, async () =>
            {
                for (; ; await Task.Delay(SampleInterval, call.Cancellation))
                {
                    var (contact, cluster) = await call.FindFormedAsync();
                    var nodes = await call.Admin.TransfersAsync(contact, call.Timeout, call.Cancellation);
                    var toGo = forecast.Add(nodes, clock.Elapsed);
                    if (forecast.NeedsSample) continue;
                    return call.IsJson ? () => PrintJson(cluster.Ring, nodes, toGo) : () => PrintTable(cluster.Ring, nodes, toGo);
                }
            });
        });
    }

    private static async Task<int> WaitAsync(AdminCall call)
    {
        var (_, first) = await call.FindFormedAsync();
        var wait = new PlanWait(call, now => PlanFates.OfCurrent(first.Directory.State, now), Cleared);
        var (ring, nodes) = await wait.RunAsync(first);
        if (call.IsJson) PrintJson(ring, nodes, toGo: null);
        else PrintTable(ring, nodes, toGo: null);
        return ExitCodes.Done;
    }

    // Transfers that progress come before those that wait.
    private static (string Kind, NodeId Node, PartitionTransfer Report)[] Rows(IReadOnlyList<NodeTransfers> nodes) =>
    [
        .. nodes.SelectMany(n => (n.Receiving ?? []).Select(r => ("receives", n.Node, r)).Concat((n.HandingOff ?? []).Select(r => ("hands off", n.Node, r))))
            .OrderBy(r => r.r.Waiting.Length > 0).ThenByDescending(r => r.r.Progress).ThenBy(r => r.Node).ThenBy(r => r.r.Partition),
    ];

    private static NodeId[] Silent(IReadOnlyList<NodeTransfers> nodes) => [.. nodes.Where(n => n.Receiving is null || n.HandingOff is null).Select(n => n.Node)];

    private static void PrintTable(RingInfo ring, IReadOnlyList<NodeTransfers> nodes, TimeSpan? toGo)
    {
        var rows = Rows(nodes);
        Console.Out.WriteLine($"ring epoch {ring.Epoch}: {ring.Moving} of {ring.PartitionCount} partitions still to move, {rows.Count(r => r.Report.Waiting.Length == 0)} transfers in progress");
        if (toGo is { } time) Console.Out.WriteLine($"about {Human.Duration(time)} to go at the current speed");
        if (rows.Length > 0)
        {
            var table = Tables.New(
                ("node", false), ("", false), ("partition", true), ("from", false), ("to", false), ("keys", true), ("bytes", true), ("rate", true), ("done", true),
                ("to go", true), ("waits for", false));
            foreach (var (kind, node, report) in rows.Where(r => r.Report.Waiting.Length == 0)) table.Add(Row(kind, node, report));
            // Hundreds may wait for the same thing, so they share a line.
            foreach (var alike in rows.Where(r => r.Report.Waiting.Length > 0).GroupBy(r => (r.Node, r.Kind, r.Report.Waiting)))
                table.Add(alike.Key.Node.Name, alike.Key.Kind, $"{alike.Count()} wait", "", "", "", "", "", "", "", alike.Key.Waiting);
            Tables.Print(table);
        }
        if (Silent(nodes) is { Length: > 0 } silent) Console.Out.WriteLine($"no answer from {string.Join(", ", silent)}");
    }

    private static string[] Row(string kind, NodeId node, PartitionTransfer report) =>
    [
        node.Name, kind, report.Partition.ToString(), report.From?.Name ?? "-", report.To?.Name ?? "all owners", report.Keys.ToString(), Human.Bytes(report.Bytes),
        $"{Human.Bytes(report.BytesPerSecond)}/s", $"{100 * report.Progress:0} %",
        report.Remaining is { } left ? Human.Duration(left) : "-", report.Waiting,
    ];

    private static void PrintJson(RingInfo ring, IReadOnlyList<NodeTransfers> nodes, TimeSpan? toGo) => JsonLine.Print(json =>
    {
        json.WriteNumber("epoch", ring.Epoch);
        json.WriteBoolean("settled", ring.IsSettled);
        json.WriteNumber("left", ring.Moving);
        if (toGo is { } time) json.WriteNumber("remainingMs", (long)time.TotalMilliseconds);
        foreach (var (kind, node, report) in json.Objects("transfers", Rows(nodes)))
            json.WriteFields(JsonLine.FieldsOf(TransferDocument.Of(node, kind == "receives" ? "receive" : "hand-off", report)));
        json.WriteNodes("silent", Silent(nodes));
    });
}
