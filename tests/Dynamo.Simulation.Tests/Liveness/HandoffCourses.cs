using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>The handoff of a clean stop, whose mark lets recovery points pass without the node.</summary>
internal static class HandoffCourses
{
    /// <summary>No regular exchange repairs what the handoff must find.</summary>
    public static readonly SimOptions Options =
        new(Nodes: 3, Partitions: 256, Overrides: "dynamo.anti-entropy.interval = 60s\n");

    /// <summary>The peers are ahead in nearly every partition, and the only copy of one record is in the last partition.</summary>
    public static IEnumerable<Violation> StopWithSoleCopy(ScriptedRun run)
    {
        var (node, peers) = (run.Nodes[0], run.Nodes[1..]);
        StorageKey[] keys = [.. Enumerable.Range(0, 1000).Select(i => StorageKey.Of($"k{i}")).OrderBy(key => key.Token)];
        foreach (var peer in peers) Store(run, peer, keys[..^1]);
        Store(run, node, keys[^1]);

        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));
        run.Pass(1);

        Assert.True(IsMarked(run, node), "the stop has left no mark");
        Assert.Equal(1, node.Engine!.Figures.Keys);
        return from peer in peers
               where peer.Engine!.Read(new RecordKey(keys[^1])).Versions.IsEmpty
               select new Violation(Rule.RecoveryPoint, $"{node.Id} has stopped cleanly, but {peer.Id} lacks its {keys[^1]}");
    }

    public static void Store(ScriptedRun run, SimNode node, params StorageKey[] keys) => run.Await(node.Engine!.WriteAsync(
        [.. keys.Select(key => new MergeIn(new(key), FeedStage.Value("v", store: 1), ConflictMode.Siblings))]));

    public static bool IsMarked(ScriptedRun run, SimNode node)
    {
        var directory = run.Cluster.Admin("checker").DirectoryAsync(run.Nodes[^1].Address, TimeSpan.FromSeconds(5));
        return StopNotices.HasStopped(run.Await(directory).State, node.Id);
    }
}
