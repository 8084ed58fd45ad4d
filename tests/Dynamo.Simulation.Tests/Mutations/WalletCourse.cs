using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

internal static class WalletCourse
{
    public static readonly SimOptions Options = new(Nodes: 3, Partitions: 4);

    /// <summary>Debits go on while one node is killed, the next is paused, and the third is cut off.</summary>
    public static IEnumerable<Violation> DebitThroughFaults(ScriptedRun run)
    {
        var (cluster, nodes) = (run.Cluster, run.Nodes);
        run.MakeLinearizable(WalletUsers.Bucket);
        var users = new WalletUsers(
            [cluster.Client("shop1", resendsPuts: false), cluster.Client("shop2", resendsPuts: true)], cluster.World.Delay);
        cluster.Finish(users.FundAsync());
        var calls = users.RunAsync();
        run.Pass(1);
        run.Kill(nodes[0]);
        run.Start(nodes[0]);
        nodes[1].Process.Pause();
        run.Pass(4);
        nodes[1].Process.Resume();
        run.Pass(2);
        foreach (var other in nodes[..2]) cluster.World.Network.Cut(nodes[2].Process.Name, other.Process.Name);
        run.Pass(4);
        cluster.World.Network.Heal();
        // These puts take effect, and their responses do not reach the client in time.
        cluster.World.Arrived += CutAtCommit;
        run.Pass(5);
        cluster.World.Network.Heal();
        users.Stop();
        cluster.Finish(calls);
        run.Pass(10);
        var found = run.Await(users.CheckAsync());
        Assert.True(found.Count > 0 || users.Recognised > 0, "no put has taken effect without a response");
        return found;

        void CutAtCommit(SimProcess at, object message)
        {
            if (message is not Protocol.StepBatch { Steps: [{ Step: Core.Linearizable.RoundStep.Commit }, ..] }) return;
            cluster.World.Arrived -= CutAtCommit;
            foreach (var node in nodes)
            {
                cluster.World.Network.Cut("shop1", node.Process.Name);
                cluster.World.Network.Cut("shop2", node.Process.Name);
            }
        }
    }
}
