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
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>An administrator who makes one backup after another, through any node, and checks each against the history.</summary>
internal sealed class BackupOperator(SimCluster cluster, Workload workload, Random random)
{
    private const int Keep = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly DynamoAdmin _admin = cluster.Admin(BackupMutations.BackupProcess);
    private readonly string _process = cluster.NameOf(BackupMutations.BackupProcess);
    private readonly List<MadeBackup> _made = [];
    private readonly List<string> _pruned = [];

    /// <summary>Each backup during the faults is followed by the removal of all but the newest two.</summary>
    public bool Prunes { get; init; }

    public MemoryTarget Target { get; } = new();

    /// <summary>The complete backups that the target should still have, oldest first.</summary>
    public IEnumerable<MadeBackup> Restorable => _made.Where(made => !made.Manifest.MayLackWrites && !_pruned.Contains(made.Name));

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(300, 3000)));
            var node = random.GetItems([.. cluster.Members], 1)[0];
            var failure = await (random.Next(2) == 0 ? TryBackUpWithoutAsync(node) : TryBackUpWithLagAsync(node));
            if (failure is null && Prunes) await PruneAsync();
        }
    }

    /// <summary>The command's requests reach one node late, so that node takes its snapshot after the others.</summary>
    /// <inheritdoc cref="TryBackUpAsync" path="/returns"/>
    public async Task<string?> TryBackUpWithLagAsync(SimNode late)
    {
        var (world, link) = (cluster.World, (_process, late.Id.Name));
        world.Network.Lags[link] = 0.9 * Timeout * Math.Sqrt(random.NextDouble());
        world.Arrived += EndLag;
        var failure = await TryBackUpAsync(cluster.Members);
        world.Arrived -= EndLag;
        world.Network.Lags.Remove(link);
        return failure;

        void EndLag(SimProcess at, object message)
        {
            if (at == late.Process && message is TakeSnapshot) world.Network.Lags.Remove(link);
        }
    }

    /// <summary>In the healed cluster, a backup must succeed although as many nodes are down as its promise allows.</summary>
    public IEnumerable<Violation> CheckLiveness()
    {
        var minW = cluster.State.Buckets.Values.Select(bucket => bucket.Options).Append(cluster.Shape.Default).Min(o => o.Quorum.W);
        var members = AwaitCalm();
        foreach (var node in members[..(minW - 1)]) cluster.Kill(node, losesTail: false);
        var failure = cluster.Run(TryBackUpAsync(members[(minW - 1)..]), Limit);
        workload.History.Tally.Judges(Rule.BackupEnds);
        return failure is null ? [] : [new(Rule.BackupEnds, $"{minW - 1} of {members.Length} nodes are down: {failure}")];
    }

    /// <summary>Prepares the healed cluster for a complete backup.</summary>
    /// <returns>Its members, in a random order.</returns>
    public SimNode[] AwaitCalm()
    {
        // A node that has left runs on for a moment, and answers no administrator.
        for (var end = cluster.World.Now + Limit; cluster.World.Now < end && cluster.Members.Any(IsDeparting);)
            cluster.World.RunFor(TimeSpan.FromSeconds(1));
        var members = cluster.Members.ToArray();
        random.Shuffle(members);
        // The manual's step after a reported loss. Whether the report was true is a matter of the rules on losses.
        foreach (var member in cluster.Run(_admin.ClusterAsync(members[0].Address, Patience), Limit).Present)
            cluster.Finish(_admin.AcceptLossesAsync(member, Patience));
        return members;
    }

    /// <summary>A backup counts as a read that must see all earlier acknowledged writes, of every key that is not in doubt.</summary>
    public IEnumerable<Violation> CheckContents() => Check(workload, _made, Rule.BackupHolds);

    public static IEnumerable<Violation> Check(Workload workload, List<MadeBackup> backups, Rule rule)
    {
        var rules = new BackupRules(workload.History, workload.Site, rule);
        foreach (var key in rules.Keys)
        {
            foreach (var (i, made) in backups.Index().Where(backup => !backup.Item.Doubts(key.Stored)))
            {
                var found = new Outcome.Found(made.Records.GetValueOrDefault(key.Stored, VersionSet.Empty), 1);
                // At time 0 no value has expired.
                var fault = rules.WhyWrong(
                    key, made.Start, made.End, read => Values.Show(read, found.Values(0), found.Data(0).Select(DynamoData.Of)));
                if (fault is not null)
                    yield return new(rule, $"backup {i + 1} without [{string.Join(' ', made.Manifest.Missing)}], {fault}");
            }
        }
    }

    /// <summary>Pruning has spared the newest backups, and damaged none that is left.</summary>
    public IEnumerable<Violation> CheckPruning()
    {
        if (!workload.History.Tally.Judges(Rule.BackupHolds, _pruned.Count > 0)) yield break;
        if (_made.Where(made => !made.Manifest.MayLackWrites).TakeLast(Keep).Except(Restorable).Any())
            yield return new(Rule.BackupHolds, $"pruning has removed one of the newest {Keep} backups");
        foreach (var made in Restorable)
        {
            foreach (var (_, reason) in cluster.Run(new BackupCatalog(Target).CheckAsync(made.Manifest, null, default), Limit))
                yield return new(Rule.BackupHolds, $"pruning has damaged a backup: {reason}");
        }
    }

    // Hints and the other replicas must stand in for a node that serves, but that the command cannot reach.
    private async Task<string?> TryBackUpWithoutAsync(SimNode unreachable)
    {
        cluster.World.Network.Cut(_process, unreachable.Id.Name);
        var failure = await TryBackUpAsync(cluster.Members.Where(node => node != unreachable));
        cluster.World.Network.Heal(_process, unreachable.Id.Name);
        return failure;
    }

    private async Task PruneAsync()
    {
        var removal = await new OldBackups(Target, default).RemoveAsync(cluster.Name, Keep, spared: _made[^1].Name);
        _pruned.AddRange(removal!.Backups);
        if (_pruned.Count > 0) cluster.World.Actions.Add(OperatorAction.Prune);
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
            var report = await new ClusterBackup(_admin, contact, Target, Timeout, isPartial: false, null, default).RunAsync();
            await KeepAsync(report.Name, start);
            cluster.World.Actions.Add(OperatorAction.Backup);
            return null;
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            // A backup's name has the real time in it, which must not reach the log.
            var stored = (e as BackupException)?.StoredBackup;
            cluster.World.Note($"backup: {(stored is null ? e.Message : e.Message.Replace(stored, "NAME", StringComparison.Ordinal))}");
            if (stored is not null) await KeepAsync(stored, start);
            return e.Message;
        }
    }

    private async Task KeepAsync(string name, double start)
    {
        var made = await MadeBackup.ReadAsync(Target, name);
        _made.Add(made with { Start = start, End = workload.History.Now });
        cluster.World.Note($"backup {_made.Count} without [{string.Join(' ', made.Manifest.Missing)}]");
    }
}

/// <summary>A backup that a <see cref="BackupOperator"/> has stored, with the times of its command.</summary>
internal sealed record MadeBackup(string Name, Manifest Manifest, double Start, double End, Dictionary<StorageKey, VersionSet> Records)
{
    /// <summary>Leaves the times at 0.</summary>
    public static async Task<MadeBackup> ReadAsync(MemoryTarget target, string name)
    {
        var backup = await new BackupCatalog(target).ReadAnyAsync(name, default);
        var records = new Dictionary<StorageKey, VersionSet>();
        await foreach (var (key, set) in new BackupRecords(target, backup, new()).ReadAsync(_ => { }, default))
            records[key] = records.GetValueOrDefault(key, VersionSet.Empty).Merge(set);
        return new(name, backup, Start: 0, End: 0, records);
    }

    public bool Doubts(StorageKey key) =>
        Manifest.Doubts.Any(doubt => doubt.Partitions.Contains(key.Token.PartitionOf(Manifest.Partitions)));
}
