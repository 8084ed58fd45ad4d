using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// Restores a backup into a new cluster with as many nodes as its quorums need, and judges the restored values by the
/// backup's rules.
/// </summary>
internal static class Rebuild
{
    public static async Task CheckAsync(string target, TakenBackup backup, History history, Logbook logbook)
    {
        var nodes = history.Buckets.Values.Select(bucket => bucket.Quorum)
            .Max(q => Math.Max((q.N / 2) + 1, Math.Max(q.R, q.W)));
        using var cluster = new WiredCluster(nodes, "dynamo.ring.partitions = 8", new Machine
        {
            HasSmallDisk = false,
            HasOwnClock = false,
            OnLog = (_, line) => logbook.NodeLog.Enqueue(new(logbook.Now, "rebuilt", line)),
        });
        using var commands = new Commands(cluster, logbook, credentials: null);
        await cluster.StartAsync();
        // An interrupted restore would need --merge.
        (await commands.RunOnceAsync(["admin", "restore", target, "--backup", backup.Name])).OrThrow();
        await using var client = await Cli.ConnectAsync($"{cluster.Nodes[0].Address}");
        var endpoint = new ClientEndpoint(client, World.Limit);
        var rules = new BackupRules(history, site: null);
        var expiring = history.Operations.Where(o => o.Ttl is not null).Select(o => o.Key).ToHashSet();
        foreach (var key in rules.Keys)
        {
            var read = new Operation(Verb.Get, key) { Quorum = history.Buckets[key.Bucket].Quorum with { PR = 0, PW = 0 } };
            await endpoint.SendAsync([read]);
            logbook.Judge(Rule.RestoreHolds, read.IsOk && !read.Shown.Contains(-1), $"the rebuilt cluster fails {read}");
            // A value may have expired since the backup.
            var end = key.Bucket == Workload.Brief || expiring.Contains(key) ? logbook.Now : backup.End;
            if (read.IsOk && rules.WhyWrong(key, backup.Start, end, restored => restored.Shown = read.Shown) is { } wrong)
                logbook.Violations.Enqueue(new(Rule.BackupHolds, $"the restored backup {backup.Name}, {wrong}"));
        }
    }
}
