using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>Gives a run its <see cref="Mirror"/>, with an oracle that reads the disks.</summary>
internal static class Mirrors
{
    /// <param name="bucket">Null: the scenario's focus or the seed chooses one of the workload's.</param>
    public static Mirror Of(
        SimCluster cluster, Workload workload, Scenario scenario, Func<bool> mayHaveLostMajority, string? bucket = null)
    {
        var (random, history) = (cluster.Stream("mirror"), workload.History);
        var client = cluster.Client("mirror", resendsPuts: false);
        var admin = DynamoAdmin.In(cluster.World.Network.Process(cluster.NameOf("mirror")).System!);
        bucket ??= scenario.Focus switch
        {
            Step.Scratch => Workload.Scratch,
            Step.LastWrite => Workload.LastWrite,
            Step.OwnData => Workload.Data,
            _ => random.Next(2) == 0 ? Workload.Plain : random.GetItems([.. history.Buckets.Keys], 1)[0],
        };
        var retention = TimeSpan.FromSeconds(scenario.HasAbsentConsumer ? 10 : scenario.Reaps ? 16 : 600);
        var copy = new MirrorCopy(history, workload.Site, bucket, retention)
        {
            Prefix = random.Next(6) == 0 ? "k" : "",
            MayHaveLostMajority = mayHaveLostMajority,
            WhyNotHeld = WhyNotHeld,
        };
        return new Mirror(workload, client, admin, Contacts, random, copy)
        {
            MaxAbsence = scenario.HasAbsentConsumer ? 25 : 2,
        };

        Core.Membership.NodeAddress[] Contacts() =>
            [.. cluster.Members.Where(node => node.Process is { IsAlive: true, IsPaused: false }).Select(node => node.Address)];

        // A tombstone may be reaped while its event waits, so this needs a long retention, and replicas that stay.
        string? WhyNotHeld(DynamoKey key, CausalContext clock)
        {
            if (scenario.Reaps || scenario.ChangesN || cluster.Shape.Spares > 0 || !history.Buckets.ContainsKey(bucket)
                || cluster.Members.Any(node => node.Disk.Losses.Count > 0))
                return null;
            var (stored, ring) = (key.ToStorageKey(), cluster.State.Ring.Serving);
            var primaries = ring.Primaries(ring.PartitionOf(stored.Token), cluster.Shape.Buckets[bucket].Quorum.N).ToArray();
            var holders = cluster.Members.Count(node =>
                primaries.Contains(node.Id) && node.Engine!.Read(new RecordKey(stored)).Versions.Clock.Covers(clock));
            return 2 * holders > primaries.Length ? null : $"only {holders} of its {primaries.Length} primaries hold that";
        }
    }
}
