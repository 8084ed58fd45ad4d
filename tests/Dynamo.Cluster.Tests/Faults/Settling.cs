using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>The steps between the end of the faults and the check of the history.</summary>
internal static class Settling
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FinalReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The nodes reach each other, agree on the cluster's state, and have no hints or refills.</summary>
    public static async Task<bool> IsWholeAsync(WiredCluster cluster, DynamoAdmin admin)
    {
        try
        {
            var statuses = await Task.WhenAll(cluster.Nodes.Select(node => admin.StatusAsync(node.Address, Timeout)));
            return statuses.All(status => status is { RingEpoch: > 0, Unreachable.Count: 0, HintsHeld: 0 }
                && status.StateHash == statuses[0].StateHash && !IsFilling(status));
        }
        catch (DynamoUnavailableException)
        {
            // Some node does not see the others again yet.
            return false;
        }

        static bool IsFilling(NodeStatus status) =>
            status.Warnings.Any(warning => warning.Contains("filling ", StringComparison.Ordinal));
    }

    /// <summary>The cluster is whole, and all replicas are equal.</summary>
    public static async Task<bool> IsHealedAsync(WiredCluster cluster, DynamoAdmin admin) =>
        await IsWholeAsync(cluster, admin)
        && await DynamoResult.OfAsync(admin.VerifyAsync(cluster.Nodes[0].Address, 2 * Timeout))
            is { IsDone: true, Value: { IsClean: true, Hints: 0 } };

    /// <summary>Runs one more race in the healed cluster, and adds a final read of each key and bucket to the history.</summary>
    public static async Task ReadAllAsync(Workload workload, DynamoClient client, TimeSpan limit)
    {
        var history = workload.History;
        history.AgreedFrom = history.Now;
        await workload.RaceAsync();
        var patient = new ClientEndpoint(client, FinalReadTimeout);
        foreach (var key in history.Keys.Concat(history.Buckets.Keys.Select(bucket => new Key(bucket, ""))).ToArray())
        {
            await Waiting.UntilAsync(
                async () => (await workload.SendAsync(
                    patient, true, new Operation(key.Name == "" ? Verb.List : Verb.Get, key) { IsFinal = true })).IsOk,
                limit, $"a final read of {key}");
        }
    }
}
