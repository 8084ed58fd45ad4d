using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>Gives a run its <see cref="Mirror"/>, with an oracle that reads the disks.</summary>
internal static class Mirrors
{
    // Seconds from the read behind an event to its delivery.
    private const double MaxEventAge = 10;

    public static Application ApplicationOf(Mirror mirror)
    {
        IReadOnlyList<Violation>? atEnd = null;
        List<Violation> afterRestores = [];
        return new(
            Feature.Feed, mirror.RunAsync, async () => atEnd = await mirror.CheckAsync(),
            () => (atEnd ?? mirror.Copy.Violations).Concat(afterRestores))
        {
            CheckRestoredAsync = async (restored, backup) =>
            {
                var world = restored.World;
                var history = new History(backup.Buckets, () => world.Now.TotalSeconds) { Tally = world.Tally };
                var fresh = Of(restored, new Workload(history, [], world.Delay), Scenario.Usual, (_, _) => false, mirror.Copy.Bucket);
                afterRestores.AddRange(await fresh.CheckAsync());
            },
        };
    }

    /// <param name="bucket">Null: the scenario's focus or the seed chooses one of the workload's.</param>
    public static Mirror Of(
        SimCluster cluster, Workload workload, Scenario scenario, Func<string, StorageKey?, bool> mayHaveLostMajority,
        string? bucket = null)
    {
        var (random, history) = (cluster.Stream("mirror"), workload.History);
        var client = new RestartedClient(cluster, "mirror", resendsPuts: false);
        var admin = DynamoAdmin.In(cluster.World.Network.Process(cluster.NameOf("mirror")).System!);
        bucket ??= scenario.Focus switch
        {
            Step.Scratch => Workload.Scratch,
            Step.LastWrite => Workload.LastWrite,
            Step.OwnData => Workload.Data,
            _ when scenario.FocusesOnRegisters => Workload.Registers,
            _ => random.Next(2) == 0 ? Workload.Plain : random.GetItems([.. history.Buckets.Keys], 1)[0],
        };
        var retention = TimeSpan.FromSeconds(scenario.HasAbsentConsumer ? 10 : scenario.Reaps ? 16 : 600);
        var copy = new MirrorCopy(history, workload.Site, bucket, retention)
        {
            Prefix = random.Next(6) == 0 ? "k" : "",
            MayHaveLostMajority = () => mayHaveLostMajority(bucket, null),
            IsInLostPartition = key => mayHaveLostMajority(bucket, key),
            WhyNotHeld = WhyNotHeld,
        };
        return new Mirror(workload, () => client.Current, admin, Contacts, random, copy)
        {
            MaxAbsence = scenario.HasAbsentConsumer ? 25 : 2,
        };

        Core.Membership.NodeAddress[] Contacts() =>
            [.. cluster.Members.Where(node => node.Process is { IsAlive: true, IsPaused: false }).Select(node => node.Address)];

        // A record may be reaped, moved or lost while its event waits, so a disk counts if it has ever held the state.
        string? WhyNotHeld(DynamoKey key, CausalContext clock)
        {
            var n = !history.Buckets.ContainsKey(bucket) ? cluster.Shape.Default.Quorum.N
                : new BucketModel(history, bucket).Quorums(workload.Site, history.Now - MaxEventAge, history.Now).Min(q => q.N);
            var (stored, ring) = (key.ToStorageKey(), cluster.State.Ring);
            var primaries = new[] { ring.From, ring.To }.Where(table => !table.IsNone).Select(table => table.Nodes.Count).Append(n).Min();
            var holders = cluster.Nodes.Count(node => node.Disk.EverHeld.GetValueOrDefault(stored)?.Covers(clock) == true);
            return 2 * holders > primaries ? null : $"only {holders} of its {primaries} primaries have held that";
        }
    }
}
