using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin plan`.</summary>
internal static class PlanCommand
{
    private const int MaxNamed = 10;

    public static Command Create()
    {
        var owners = CommandLine.Flag("--owners", "Show current and future owners of each partition whose owners change. JSON always includes them.");
        return AdminCall.Make(new Command("plan", "Previews the staged changes: ring shares, data to move, risks and estimated time.") { owners }, async call =>
        {
            var (contact, cluster) = await call.FindFormedAsync();
            var plan = await call.Admin.PlanAsync(contact, call.Timeout, call.Cancellation);
            if (call.IsJson) PrintJson(cluster, plan);
            else
            {
                if (call.Get(owners)) PrintOwners(plan);
                PrintTable(cluster, plan);
            }
            return ExitCodes.Done;
        });
    }

    private static void PrintTable(ClusterInfo cluster, PlanReport plan)
    {
        if (Changes.All(cluster) is { Length: > 0 } staged) Console.Out.WriteLine($"staged: {staged}");
        var table = Tables.New(("node", false), ("change", false), ("partitions", true), ("after", true), ("share", true), ("receives", true), ("bytes", true));
        foreach (var share in plan.Shares)
        {
            table.Add(
                share.Node.Name, RingChangeWords.Of(share.Change), share.Before.ToString(), share.After.ToString(), $"{100 * share.Share:0.0} %",
                share.Receives.ToString(), Human.Bytes(share.Bytes));
        }
        Tables.Print(table);
        Console.Out.WriteLine(
            $"{plan.Moves} replicas of {plan.PartitionsMoved} partitions move: about {Human.Bytes(plan.Bytes)} "
            + $"(minimum for these shares: {Human.Bytes(plan.MinBytes)}), about {Human.Duration(plan.ExpectedTime)} without client load");
        if (plan.AdvisesSplit)
            Console.Out.WriteLine($"{plan.PartitionCount} partitions make shares uneven: see 'dynamo admin split'");
        if (plan.KeepsOneCopy)
        {
            Console.Out.WriteLine(
                "the default N stays 1, so each key has one copy: for more, run 'dynamo admin bucket NAME --n 3 --r 2 --w 2' for each bucket");
        }
        if (plan.Risks.Count > 0) Console.Out.WriteLine(Risks(plan));
        if (plan.Shortfall is { } harm) Console.Out.WriteLine($"{TerminalText.Line(harm)}; commit needs --yes");
        if (plan.Lost.Count > 0) Console.Out.WriteLine($"no owner left, so their data is lost: {plan.Lost.Count} partitions: {Some(plan.Lost)}");
        if (plan.Removed.Count > 0) Console.Out.WriteLine($"no handoff, so data that only they hold is lost: {Removed(plan)}");
        if (plan.LossWarning is { } loss) Console.Out.WriteLine($"{TerminalText.Line(loss)}; commit needs --yes");
        if (plan.Plan.NeedsFollowUp)
            Console.Out.WriteLine("an earlier plan is still moving partitions, so the nodes balance the ring in a second plan afterwards");
        if (plan.Silent.Count > 0) Console.Out.WriteLine($"no answer from {string.Join(", ", plan.Silent)}: data that only they hold is not transferred");
        Console.Out.WriteLine($"plan {plan.Id} on epoch {plan.BaseEpoch}: 'dynamo admin commit{(plan.RemovedAlive.Count > 0 ? $" {plan.Id}" : "")}' applies it, 'dynamo admin clear' discards it");
    }

    private static string Risks(PlanReport plan)
    {
        var named = Some([.. plan.Risks.Select(r => $"{r.Partition} ({r.Nodes} nodes in {r.Zones} zones)")]);
        return $"at risk afterwards, on fewer nodes or zones than they have replicas: {plan.Risks.Count} partitions: {named}";
    }

    private static string Removed(PlanReport plan) => string.Join(
        ", ", plan.Removed.Select(n => plan.Shares.Any(s => s.Node == n && s.Change == RingChange.Replace) ? $"{n} (replaced, and does not answer)" : plan.RemovedAlive.Contains(n) ? $"{n} (removed, and alive)" : $"{n} (removed)"));

    private static string Some<T>(IReadOnlyList<T> all) => string.Join(", ", all.Take(MaxNamed)) + (all.Count > MaxNamed ? ", …" : "");

    private static void PrintOwners(PlanReport plan)
    {
        var table = Tables.New(("partition", true), ("owners", false), ("afterwards", false));
        foreach (var (partition, now, afterwards) in plan.Owners) table.Add(partition.ToString(), string.Join(", ", now), string.Join(", ", afterwards));
        Tables.Print(table);
    }

    private static void PrintJson(ClusterInfo cluster, PlanReport plan) => JsonLine.Print(json =>
    {
        json.WriteFields(JsonLine.FieldsOf(PlanDocument.Of(plan)));
        json.WriteStaged(cluster);
        foreach (var (partition, now, afterwards) in json.Objects("owners", plan.Owners))
        {
            json.WriteNumber("partition", partition);
            json.WriteNodes("owners", now);
            json.WriteNodes("afterwards", afterwards);
        }
        if (plan.AdvisesSplit) json.WriteBoolean("advisesSplit", true);
    });
}
