using System.Collections.Immutable;
using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Bench.Product;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Bench.Ranges;

/// <summary>Takes one large collection through a refill, a join, a backup and a restore. Each step prints a line.</summary>
/// <param name="keys">All keys and items in the cluster.</param>
internal sealed class CollectionMaintenance(
    LoadedSystem system, ClusterControl cluster, ItemSet large, long keys, CancellationToken cancellation)
{
    private const string Restored = "restored";
    private static readonly NodeId Newcomer = new($"n{ProductNodes.Nodes + 1}");
    private static readonly RequestSettings AllReplicas = new(R: ProductNodes.Nodes, Timeout: TimeSpan.FromSeconds(30));

    /// <summary>A name for a set whose collection moves to the node that joins.</summary>
    public static string MovingName(ClusterInfo before)
    {
        var (ring, members) = (before.Ring, before.Members);
        var after = Claim.Assign(
            [.. Enumerable.Range(0, ring.PartitionCount).Select(partition => ring.Owners(partition).ToImmutableArray())],
            [.. members.Select(m => new Claimant(m.Id, m.Weight, m.Zone)), new(Newcomer, members[0].Weight, "")],
            ring.Replicas);
        return Enumerable.Range(0, int.MaxValue).Select(number => $"large{number}")
            .First(name => after[PartitionOf(new ItemSet(name, 1), ring)].Contains(Newcomer));
    }

    public async Task RunAsync()
    {
        var target = Directory.CreateTempSubdirectory("dynamo-bench-backup-");
        try
        {
            await StepAsync("loaded", () => Task.CompletedTask);
            await StepAsync("refill", RefillAsync);
            await StepAsync("join", JoinAsync);
            await StepAsync("backup", () => cluster.AdminAsync("backup", target.FullName));
            await StepAsync("restore", () => cluster.AdminAsync(
                "restore", target.FullName, "--bucket", ItemSet.Bucket, "--prefix", large.Name, "--into", Restored), Restored);
        }
        finally
        {
            target.Delete(recursive: true);
        }
    }

    private static int PartitionOf(ItemSet set, RingInfo ring) =>
        StorageKey.Of(ItemSet.Bucket, set.Collection().Bytes.Span, ItemSet.SortOf(0).Bytes.Span)
            .Token.PartitionOf(ring.PartitionCount);

    private async Task RefillAsync()
    {
        await cluster.UntilAsync(await cluster.WipeAsync(keys));
        await cluster.UntilAsync(DoAllReplicasAnswerAsync);
    }

    private async Task JoinAsync()
    {
        await cluster.UntilAsync(await cluster.JoinAsync());
        var ring = (await cluster.InfoAsync()).Ring;
        if (!ring.Owners(PartitionOf(large, ring)).Contains(Newcomer))
            throw new BenchException("the join did not move the large collection");
        await cluster.UntilAsync(async () => await cluster.CopiesAsync() <= ProductNodes.Nodes * keys);
    }

    // A refilled replica refuses queries until its gap is closed.
    private async Task<bool> DoAllReplicasAnswerAsync()
    {
        try
        {
            await system.Dynamo.QueryPageAsync(new DynamoQuery(large.Collection()), "", AllReplicas, cancellation);
            return true;
        }
        catch (DynamoException)
        {
            return false;
        }
    }

    private async Task StepAsync(string name, Func<Task> run, string bucket = ItemSet.Bucket)
    {
        var clock = Stopwatch.StartNew();
        await run();
        var time = clock.Elapsed;
        await CheckAsync(name, bucket);
        var peaks = string.Join(", ", system.PeakBytesOfNodes.Select(bytes => bytes >> 20));
        Console.WriteLine(
            $"{name}: {time.TotalSeconds:0.0} s; all {large.Count:N0} items read in order in "
            + $"{(clock.Elapsed - time).TotalSeconds:0.0} s; peak RSS {peaks} of {system.Build.MemoryMiB} MiB");
    }

    private async Task CheckAsync(string step, string bucket)
    {
        var (query, count) = (new DynamoQuery(large.Collection(bucket)), 0);
        await foreach (var item in system.Dynamo.QueryAsync(query, AllReplicas, cancellation))
        {
            if (item.Sort != ItemSet.SortOf(count) || item.Result.Values[0].Length != system.Data.ValueBytes)
                throw new BenchException($"{step}: item {count} is wrong: {item.Key}");
            count++;
        }
        if (count != large.Count) throw new BenchException($"{step}: found {count:N0} of {large.Count:N0} items");
    }
}
