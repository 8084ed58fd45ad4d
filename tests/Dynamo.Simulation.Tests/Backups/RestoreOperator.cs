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
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>
/// An administrator who restores backups, by merge or with a bucket, and then reads their keys. Most keys are new to the
/// cluster; an undelete also meets overwritten and deleted ones. In the history, a restored key is a put with PW = W.
/// </summary>
internal sealed class RestoreOperator(SimCluster cluster, Workload workload, Random random)
{
    private const int KeysPerBackup = 16;
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);
    private readonly DynamoAdmin _admin = cluster.Admin(BackupMutations.RestoreProcess);
    private readonly string _process = cluster.NameOf(BackupMutations.RestoreProcess);
    private readonly List<Operation> _restored = [];
    // The last write of each key that the next undelete has in its backup.
    private readonly List<Operation> _replaced = [];
    private readonly List<(Operation Overwrite, Operation Read, Operation Restore)> _undeletes = [];

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await ReplaceAsync(keys: 4);
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(100, 1000)));
            if (cluster.Members.Where(node => node.Process.IsAlive).ToArray() is not [_, ..] alive) continue;
            random.Shuffle(alive);
            await ReadAsync(await RestoreAsync(
                alive[0], random.Next(4) > 0 ? alive.ElementAtOrDefault(1) : null, undeletes: random.Next(2) == 0));
        }
    }

    /// <summary>Writes keys for the next undelete, and then overwrites or deletes each.</summary>
    public Task ReplaceAsync(int keys) => Task.WhenAll([.. Enumerable.Range(0, keys).Select(async _ =>
    {
        var (key, endpoint) = (workload.FreshKey(Workload.Plain), workload.Endpoints[0]);
        if (await workload.SendAsync(endpoint, isStrict: true, new Operation(Verb.Put, key)) is not { IsOk: true } put) return;
        var write = new Operation(random.Next(3) == 0 ? Verb.Delete : Verb.Put, key) { Basis = put, Saw = [put.Number] };
        _replaced.Add(await workload.SendAsync(endpoint, isStrict: true, write));
    })]);

    public Task ReadAsync(Operation[] puts) => Task.WhenAll([.. puts.Where(put => put.Error is null).SelectMany(put =>
        workload.Endpoints.Select(endpoint => workload.SendAsync(endpoint, isStrict: true, new Operation(Verb.Get, put.Key))))]);

    public IEnumerable<Violation> Check()
    {
        var history = workload.History;
        var bucket = new BucketModel(history, Workload.Plain);
        var gets = history.Operations.Where(o => o is { Verb: Verb.Get, IsOk: true }).ToLookup(o => o.Key);
        return
        [
            .. from put in _restored
               from get in gets[put.Key]
               where history.Tally.Judges(Rule.RestoreHolds, bucket.MustSee(get, put)) && !get.Shown.Contains(put.Number)
               select new Violation(Rule.RestoreHolds, $"{get}: misses the restored {put}"),
            .. from undelete in _undeletes
               where bucket.MustSee(undelete.Read, undelete.Overwrite)
               from get in gets[undelete.Restore.Key]
               where history.Tally.Judges(Rule.RestoreHolds) && get.Shown.Contains(undelete.Restore.Number)
               select new Violation(Rule.RestoreHolds, $"{get}: an undelete has changed the key after {undelete.Overwrite}"),
        ];
    }

    /// <param name="unreachable">A node that serves reads, but that the command cannot reach.</param>
    public async Task<Operation[]> RestoreAsync(SimNode contact, SimNode? unreachable, bool undeletes)
    {
        var (history, network, quorum) = (workload.History, cluster.World.Network, workload.Quorums[Workload.Plain]);
        var replaced = _replaced.Where(_ => undeletes).ToDictionary(write => write.Key);
        if (undeletes) _replaced.Clear();
        Operation[] puts =
        [
            .. Enumerable.Range(0, KeysPerBackup).Select(_ => workload.FreshKey(Workload.Plain)).Concat(replaced.Keys)
                .Select(key => history.Begin(new Operation(Verb.Put, key) { Site = workload.Site })),
        ];
        _restored.AddRange(puts);
        using var target = new MemoryTarget();
        var name = await WriteBackupAsync(
            target, cluster.Shape.Buckets[Workload.Plain], puts.Select(put => (put.Key.Stored, Encoding.UTF8.GetBytes(Values.Of(put)))));
        if (unreachable is not null) network.Cut(_process, unreachable.Id.Name);
        // A part is read once to check it, and once to restore it.
        var (opens, isSlow) = (0, random.Next(3) > 0);
        target.OnOpen = folder => folder == TargetLayout.Parts && ++opens == 2 && isSlow ? UntilAMoveAsync() : Task.CompletedTask;
        try
        {
            var options = new RestoreOptions { Bucket = undeletes ? Workload.Plain : null };
            await new ClusterRestore(_admin, contact.Address, target, Timeout, merges: true, null, default) { Random = random }
                .RunAsync(name, options);
            // The restore used the W of some moment in its course.
            var bucket = new BucketModel(history, Workload.Plain);
            var w = bucket.Quorums(workload.Site, puts[0].Start, history.Now).Min(rules => rules.W);
            foreach (var put in puts.Where(put => !replaced.TryGetValue(put.Key, out var last) || IsDeleted(last, put, bucket)))
                (put.Ending, put.Primaries, put.Quorum) = (Ending.Ok, w, quorum with { W = w, PW = w });
            cluster.World.Note("restored");
            cluster.World.Actions.Add(OperatorAction.Restore);
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            foreach (var put in puts) put.Error = e.Message;
            cluster.World.Note($"restore: {e.Message}");
        }
        if (unreachable is not null) network.Heal(_process, unreachable.Id.Name);
        foreach (var put in puts) history.End(put);
        _undeletes.AddRange(puts.Where(put => replaced.GetValueOrDefault(put.Key) is { IsDelete: false })
            .Select(put => (replaced[put.Key], ReadOf(put), put)));
        return puts;
    }

    // An undelete leaves a key alone that a resent put has brought back.
    private bool IsDeleted(Operation last, Operation restore, BucketModel bucket) => last.IsDelete
        && bucket.MustSee(ReadOf(restore), last) && !bucket.Tally.Grants(Excuse.ResentPut, last.Basis!.MayRepeat);

    // An undelete first reads enough primaries to meet every write quorum.
    private Operation ReadOf(Operation restore)
    {
        var (history, nodes) = (workload.History, cluster.State.Ring.To.Nodes.Count);
        var quorums = new BucketModel(history, Workload.Plain).Quorums(workload.Site, restore.Start, history.Now).ToArray();
        var r = quorums.Min(quorum => Math.Min(quorum.N, nodes) - quorum.W + 1);
        return new(Verb.Get, restore.Key)
        {
            Start = restore.Start,
            End = history.Now,
            Quorum = quorums[0] with { R = r, PR = r },
            Site = workload.Site,
        };
    }

    // A slow download, within which the ring changes.
    private async Task UntilAMoveAsync()
    {
        var (before, limit) = (cluster.State.Ring.Serving, cluster.World.Now + TimeSpan.FromSeconds(8));
        while (cluster.World.Now < limit && !Enumerable.Range(0, before.PartitionCount).Any(HasMoved))
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(100, 600)));

        bool HasMoved(int partition) => cluster.Members.Any(node => node.State.Ring.Serving is { IsNone: false } now
            && now.Epoch >= before.Epoch
            && !now.Primaries(now.PartitionOf(before.Tokens(partition).First), 3).SequenceEqual(before.Primaries(partition, 3)));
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
            MayLackWrites: false, part.Layers), default);
    }
}
