using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Gives a run two instances that share ledgers, a hot key, a lease and a feed processor, and are paused now and then.</summary>
internal static class Applications
{
    public static Application In(SimSite site)
    {
        var (cluster, world) = (site.Cluster, site.Cluster.World);
        site.MakeLinearizable(LedgerUsers.Bucket);
        site.MakeLinearizable(LeaseUsers.Bucket);
        cluster.Finish(cluster.Admin("deployer")
            .SetFeedAsync(cluster.Nodes[0].Address, ProcessedView.Bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(5)));
        string[] names = ["app1", "app2"];
        var clients = Array.ConvertAll(names, name => cluster.Client(name, resendsPuts: false));
        var ledgers = new LedgerUsers(world.Tally, wallets: 2, retryFor: TimeSpan.FromSeconds(5), world.Seed);
        var (leases, view) = (new LeaseUsers(world.Tally), new ProcessedView(world.Tally));
        var hotKey = new HotKeyUsers(world.Tally);
        List<Violation> found = [];
        return new(Feature.Linearizable, RunAsync, CheckAsync, () => found.Concat(leases.Violations))
        {
            CheckRestoredAsync = (_, _) => throw new NotSupportedException("a restore ends these promises"),
        };

        bool IsOver() => site.Workload.IsOver;

        Task RunAsync()
        {
            foreach (var client in clients) _ = view.RunAsync(client, CancellationToken.None);
            return Task.WhenAll(
            [
                PauseAsync(), ProcessedView.WriteAsync(clients[0], IsOver), .. clients.Select(client => leases.RunAsync(client, IsOver)),
                .. clients.Select(client => hotKey.RunAsync(client, IsOver)),
                .. clients.Select(client => ledgers.RunAsync(client, () => world.Delay(TimeSpan.FromSeconds(2)), IsOver)),
            ]);
        }

        async Task PauseAsync()
        {
            var random = cluster.Stream("instances");
            while (!IsOver())
            {
                await world.Delay(LeaseUsers.Ttl * random.NextDouble());
                var instance = world.Network.Process(cluster.NameOf(names[random.Next(names.Length)]));
                instance.Pause();
                await world.Delay(2 * LeaseUsers.Ttl * random.NextDouble());
                instance.Resume();
            }
        }

        async Task CheckAsync() => found.AddRange(
            [.. await view.CheckAsync(clients[0]), .. await ledgers.CheckAsync(clients[0]), .. await hotKey.CheckAsync(clients[0])]);
    }
}
