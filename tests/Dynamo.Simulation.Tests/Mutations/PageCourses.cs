using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

internal static class PageCourses
{
    private static readonly Key[] Items = [.. Enumerable.Range(0, 8).Select(i => new Key(Workload.Plain, $"c/{i}"))];

    private static Operation Query => new(Verb.Query, new Key(Workload.Plain, "")) { Selection = new("c") };

    public static IEnumerable<Violation> QueryAfterMissedPuts(ScriptedRun run)
    {
        LetThirdNodeMiss(run, () => run.Put(Items));
        run.Send(Query);
        return run.Check();
    }

    public static IEnumerable<Violation> ListAfterMissedPuts(ScriptedRun run)
    {
        LetThirdNodeMiss(run, () => run.Put(Items));
        run.Send(new Operation(Verb.List, new Key(Workload.Plain, "")));
        return run.Check();
    }

    public static IEnumerable<Violation> QueryAfterMissedDeletes(ScriptedRun run)
    {
        var puts = run.Send(Items.Select(item => new Operation(Verb.Put, item)));
        run.Pass(1);
        LetThirdNodeMiss(run, () => Assert.Contains(puts, put =>
            run.Send(new Operation(Verb.Delete, put.Key) { Basis = put, Saw = [put.Number] })[0].IsOk));
        run.Send(Query);
        return run.Check();
    }

    public static IEnumerable<Violation> GetBatchAfterMissedPuts(ScriptedRun run)
    {
        LetThirdNodeMiss(run, () => run.Put(Items));
        SendTogether(run, [.. Items.Select(item => new Operation(Verb.Get, item) { IsInBatch = true })]);
        return run.Check();
    }

    public static IEnumerable<Violation> QueryBetweenPuts(ScriptedRun run)
    {
        foreach (var item in Items)
        {
            run.Put(item);
            run.Pass(1);
            run.Send(Query);
        }
        return run.Check();
    }

    public static IEnumerable<Violation> OverwriteInBulk(ScriptedRun run)
    {
        SendTogether(run, [.. Items.Concat(Items).Select(item => new Operation(Verb.Overwrite, item) { IsInBulk = true })]);
        SendTogether(run, [.. Items.Select(item => new Operation(Verb.Get, item))]);
        return run.Check();
    }

    // Afterwards the client reaches only that node.
    private static void LetThirdNodeMiss(ScriptedRun run, Action write)
    {
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[2]);
        write();
        // The coordinators give up on the third copy.
        run.Pass(6);
        run.Start(run.Nodes[2]);
        foreach (var node in run.Nodes[..2]) run.Cluster.World.Network.Cut("c1", node.Id.Name);
        for (var i = 0; i < 4; i++) run.Send(new Operation(Verb.Get, new Key(Workload.Plain, $"other-{i}")));
        var digests = run.Nodes.Select(node => Items.Sum(item => (int)node.Engine!.Digest(new RecordKey(item.Stored)) % 1000));
        Assert.NotEqual(digests.First(), digests.Last());
    }

    private static void SendTogether(ScriptedRun run, Operation[] operations) =>
        run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, operations));
}
