using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>An administrator who makes one backup after another, through any node, and checks each against the history.</summary>
internal sealed class BackupOperator(SimCluster cluster, Workload workload, Random random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly DynamoAdmin _admin = cluster.Admin(BackupMutations.BackupProcess);
    private readonly MemoryTarget _target = new();
    private readonly List<Made> _made = [];

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(300, 3000)));
            // Hints and the other replicas must stand in for a node that serves, but that the command cannot reach.
            var unreachable = random.Next(2) == 0 ? random.GetItems([.. cluster.Members], 1)[0] : null;
            if (unreachable is not null) cluster.World.Network.Cut(BackupMutations.BackupProcess, unreachable.Id.Name);
            await TryBackUpAsync(cluster.Members.Where(node => node != unreachable));
            if (unreachable is not null) cluster.World.Network.Heal(BackupMutations.BackupProcess, unreachable.Id.Name);
        }
    }

    /// <summary>In the healed cluster, a backup must succeed although as many nodes are down as its promise allows.</summary>
    public IEnumerable<Violation> CheckLiveness()
    {
        var minW = cluster.State.Buckets.Values.Select(bucket => bucket.Options).Append(cluster.Shape.Default).Min(o => o.Quorum.W);
        // A node that has left runs on for a moment, and answers no administrator.
        for (var end = cluster.World.Now + Limit; cluster.World.Now < end && cluster.Members.Any(IsDeparting);)
            cluster.World.RunFor(TimeSpan.FromSeconds(1));
        var members = cluster.Members.ToArray();
        random.Shuffle(members);
        // The manual's step after a reported loss. Whether the report was true is a matter of the rules on losses.
        foreach (var member in cluster.Run(_admin.ClusterAsync(members[0].Address, Patience), Limit).Present)
            cluster.Finish(_admin.AcceptLossesAsync(member, Patience));
        foreach (var node in members[..(minW - 1)]) cluster.Kill(node, losesTail: false);
        var failure = cluster.Run(TryBackUpAsync(members[(minW - 1)..]), Limit);
        workload.History.Tally.Judges(Rule.BackupEnds);
        return failure is null ? [] : [new(Rule.BackupEnds, $"{minW - 1} of {members.Length} nodes are down: {failure}")];
    }

    /// <summary>A backup counts as a read that must see all earlier acknowledged writes, of every key that is not in doubt.</summary>
    public IEnumerable<Violation> CheckContents()
    {
        var history = workload.History;
        var byKey = history.Operations.ToLookup(o => o.Key);
        var buckets = history.Buckets.Keys.ToDictionary(name => name, name => new BucketModel(history, name));
        // A flag does not show which update set it.
        foreach (var key in history.Keys.Where(key => key.Kind != KeyKind.Flag))
        {
            var model = new KeyModel(key, [.. byKey[key], .. byKey[new Key(key.Bucket, "")]], buckets[key.Bucket], history.ClockError);
            foreach (var (name, start, end, records, _) in _made.Where(made => !made.Doubts(key.Stored)))
            {
                var read = new Operation(Verb.Get, key) { IsFinal = true, Ending = Ending.Ok, Start = start, End = end };
                var found = new Outcome.Found(records.GetValueOrDefault(key.Stored, VersionSet.Empty), 1);
                // At time 0 no value has expired.
                Values.Show(read, found.Values(0), found.Data(0).Select(DynamoData.Of));
                history.Tally.Judges(Rule.BackupHolds, model.LastOwed(read) is not null);
                foreach (var write in model.Missing(read, read.Shown).Take(1))
                    yield return new(Rule.BackupHolds, $"backup {name}, as {read}: misses {write}");
            }
        }
    }

    private bool IsDeparting(SimNode node) =>
        cluster.State.Members.GetValueOrDefault(node.Id)?.Status is not (MemberStatus.Up or MemberStatus.Joining);

    /// <returns>The reason why no complete backup was made, or null.</returns>
    public async Task<string?> TryBackUpAsync(IEnumerable<SimNode> contacts)
    {
        if (contacts.Where(node => node.Process.IsAlive).ToArray() is not { Length: > 0 } alive) return "no node runs";
        var (start, contact) = (workload.History.Now, alive[random.Next(alive.Length)].Address);
        try
        {
            var report = await new ClusterBackup(_admin, contact, _target, Timeout, isPartial: false, null, default).RunAsync();
            await KeepAsync(report.Backup, start);
            return null;
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            cluster.World.Note($"backup: {e.Message}");
            if (e is BackupException { StoredBackup: { } name })
                await KeepAsync(await new BackupCatalog(_target).ReadAsync(name, default), start);
            return e.Message;
        }
    }

    private async Task KeepAsync(Manifest backup, double start)
    {
        var records = new Dictionary<StorageKey, VersionSet>();
        await foreach (var (key, set) in new BackupRecords(_target, backup, new RestoreOptions()).ReadAsync(_ => { }, default))
            records[key] = records.GetValueOrDefault(key, VersionSet.Empty).Merge(set);
        var ring = HashRing.Founding([new NodeId("any")], backup.Partitions, replicas: 1);
        _made.Add(new($"{_made.Count + 1} without [{string.Join(' ', backup.Missing)}]", start, workload.History.Now, records,
            key => backup.Doubts.Any(doubt => doubt.Partitions.Contains(ring.PartitionOf(key.Token)))));
        cluster.World.Note($"backup {_made[^1].Name}");
    }

    private sealed record Made(
        string Name, double Start, double End, Dictionary<StorageKey, VersionSet> Records, Func<StorageKey, bool> Doubts);
}
