using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

internal static class DataCourses
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>On a healthy cluster, each data type is removed while another client updates it without a pause.</summary>
    public static IEnumerable<Violation> RemoveBesideBusyWriter(ScriptedRun run)
    {
        var writer = new ClientEndpoint(run.Cluster.Client("writer", resendsPuts: false), Timeout);
        KeyKind[] kinds = [.. Values.Fields, KeyKind.Map];
        foreach (var key in kinds.Select(kind => run.Workload.FreshKey(Workload.Data, kind)))
        {
            run.Await(run.Workload.SendAsync(writer, isStrict: true, new Operation(Verb.Update, key)));
            var updates = UpdateAsync(key);
            var removal = run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, new Operation(Verb.Remove, key)));
            run.Cluster.Finish(updates);
            Assert.True(removal.IsOk, $"{removal}");
            run.Send(new Operation(Verb.Get, key));
        }
        return run.Check();

        async Task UpdateAsync(Key key)
        {
            for (var i = 0; i < Values.MaxUpdates / 2; i++)
                await run.Workload.SendAsync(writer, isStrict: true, new Operation(Verb.Update, key));
        }
    }

    /// <summary>A coordinator applies more increments than a counter remembers, and stands still before they spread.</summary>
    public static IEnumerable<Violation> IncrementAtPausedNode(ScriptedRun run)
    {
        var key = run.Workload.FreshKey(Workload.Data, KeyKind.Counter);
        var client = run.Cluster.Client("counter", resendsPuts: run.Cluster.World.Mutation == WireMutation.UpdatesAlwaysResent);
        var endpoint = new ClientEndpoint(client, Timeout);
        // A new client keeps few requests in flight.
        run.Cluster.Finish(Task.WhenAll(Enumerable.Range(0, 1000).Select(i => client.GetAsync($"warm-{i}"))));
        run.Pass(3);
        var coordinator = run.Cluster.PrimariesOf(key.Stored)[0];
        foreach (var peer in run.Nodes.Except([coordinator])) run.Cluster.World.Network.Cut(coordinator.Id.Name, peer.Id.Name);

        // With R = 1, the coordinator reads only its own record.
        run.Workload.Quorums[Workload.Data] = Core.Buckets.QuorumRules.Default with { R = 1 };
        var update = run.Workload.SendAsync(endpoint, isStrict: false, new Operation(Verb.Update, key));
        var zeros = Enumerable.Range(0, 2 * Core.Versioning.UpdateLog.MaxFirst)
            .Select(_ => client.TryApplyAsync(key.ForClient, DynamoUpdate.Increment(0), new RequestSettings(R: 1))).ToArray();
        run.Pass(0.3);
        var applied = coordinator.Engine!.Read(new(key.Stored)).Versions.LoneDot?.Count;
        Assert.Equal(1 + zeros.Length, applied);
        coordinator.Process.Pause();
        run.Cluster.Finish(Task.WhenAll([update, .. zeros]));
        coordinator.Process.Resume();
        run.Cluster.World.Network.Heal();
        run.Pass(20);

        run.Workload.Quorums[Workload.Data] = Core.Buckets.QuorumRules.Default with { R = 3 };
        Assert.Contains(1, run.Send(new Operation(Verb.Get, key))[0].Shown);
        return run.Check();
    }
}
