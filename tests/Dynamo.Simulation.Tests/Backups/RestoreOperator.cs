using System.Text;
using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>
/// An administrator who restores backups of keys that the cluster has never seen, by merge or with a bucket, and then
/// reads them. In the history, each restored key is a put with PW = W.
/// </summary>
internal sealed class RestoreOperator(SimCluster cluster, Workload workload, Random random)
{
    private const int KeysPerBackup = 16;
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);
    private readonly DynamoAdmin _admin = cluster.Admin(BackupMutations.RestoreProcess);
    private readonly HashSet<Key> _keys = [];

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(100, 1000)));
            if (cluster.Members.Where(node => node.Process.IsAlive).ToArray() is not [_, _, ..] alive) continue;
            random.Shuffle(alive);
            var puts = await RestoreAsync(alive[0], unreachable: random.Next(4) > 0 ? alive[1] : null);
            await Task.WhenAll(puts.Where(put => put.IsOk).SelectMany(put => workload.Endpoints.Select(
                endpoint => workload.SendAsync(endpoint, isStrict: true, new Operation(Verb.Get, put.Key)))).ToArray());
        }
    }

    public IEnumerable<Violation> Check()
    {
        var history = workload.History;
        var bucket = new BucketModel(history, Workload.Plain);
        return
            from operations in history.Operations.Where(o => _keys.Contains(o.Key)).GroupBy(o => o.Key)
            let put = operations.First()
            from get in operations
            where get is { Verb: Verb.Get, IsOk: true } && history.Tally.Judges(Rule.RestoreHolds, bucket.MustSee(get, put))
                && get.Shown is []
            select new Violation(Rule.RestoreHolds, $"{get}: misses the restored {put}");
    }

    /// <param name="unreachable">A node that serves reads, but that the command cannot reach.</param>
    private async Task<Operation[]> RestoreAsync(SimNode contact, SimNode? unreachable)
    {
        var (history, network, quorum) = (workload.History, cluster.World.Network, workload.Quorums[Workload.Plain]);
        Operation[] puts = [.. Enumerable.Range(0, KeysPerBackup).Select(_ => history.Begin(
            new Operation(Verb.Put, workload.FreshKey(Workload.Plain))))];
        _keys.UnionWith(puts.Select(put => put.Key));
        using var target = new MemoryTarget();
        var name = await WriteBackupAsync(
            target, cluster.Shape.Default, puts.Select(put => (put.Key.Stored, Encoding.UTF8.GetBytes(Values.Of(put)))));
        if (unreachable is not null) network.Cut(BackupMutations.RestoreProcess, unreachable.Id.Name);
        // A part is read once to check it, and once to restore it.
        var (opens, isSlow) = (0, random.Next(3) > 0);
        target.OnOpen = folder => folder == TargetLayout.Parts && ++opens == 2 && isSlow ? UntilAMoveAsync() : Task.CompletedTask;
        try
        {
            var options = new RestoreOptions { Bucket = random.Next(2) == 0 ? Workload.Plain : null };
            await new ClusterRestore(_admin, contact.Address, target, Timeout, merges: true, null, default) { Random = random }
                .RunAsync(name, options);
            // The restore used the W of some moment in its course.
            var w = new BucketModel(history, Workload.Plain).Quorums(null, puts[0].Start, history.Now).Min(rules => rules.W);
            foreach (var put in puts) (put.Ending, put.Primaries, put.Quorum) = (Ending.Ok, w, quorum with { W = w, PW = w });
            cluster.World.Note("restored");
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            foreach (var put in puts) put.Error = e.Message;
            cluster.World.Note($"restore: {e.Message}");
        }
        if (unreachable is not null) network.Heal(BackupMutations.RestoreProcess, unreachable.Id.Name);
        foreach (var put in puts) history.End(put);
        return puts;
    }

    // A slow download, within which the ring changes.
    private async Task UntilAMoveAsync()
    {
        var (before, limit) = (cluster.State.Ring.Serving, cluster.World.Now + TimeSpan.FromSeconds(8));
        while (cluster.World.Now < limit && !Enumerable.Range(0, before.PartitionCount).Any(HasMoved))
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(100, 600)));

        bool HasMoved(int partition) => cluster.Members.Any(node => node.State.Ring.Serving is { IsNone: false } now
            && now.Epoch >= before.Epoch && !now.Primaries(partition, 3).SequenceEqual(before.Primaries(partition, 3)));
    }

    public static async Task<string> WriteBackupAsync(
        MemoryTarget target, BucketOptions defaults, IEnumerable<(StorageKey Key, byte[] Value)> records)
    {
        var dot = new Dot(new Tenure(new StoreId(1), 1), 1);
        var parts = await PartStore.OfAsync(target, trustsFiles: false, default);
        var part = await parts.SaveAsync(0, [], file =>
        {
            foreach (var (key, value) in records.OrderBy(record =>
                record.Key, Comparer<StorageKey>.Create(StorageKey.Compare)))
                file.Add(key, VersionSet.Empty.Put(new Write(CausalContext.Empty, value, IsTombstone: false, 0, 0), dot));
            return Task.CompletedTask;
        }, default);
        return await new BackupCatalog(target).WriteAsync(new Manifest(
            Manifest.CurrentForm, "other", default, 1, defaults, new Dictionary<string, BucketOptions>(), [], [],
            MayLackWrites: false, [part]), default);
    }
}
