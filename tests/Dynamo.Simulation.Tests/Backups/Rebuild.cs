using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Patches;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>A new cluster with the name of a lost one, into which an operator restores a whole backup.</summary>
internal sealed class Rebuild : IDisposable
{
    // Values that expire while the restore runs are gone on both sides of a comparison.
    private const int AheadMs = 600_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ExpiryTime = TimeSpan.FromSeconds(3);
    private readonly MadeBackup _backup;

    public Rebuild(SimCluster lost, MadeBackup backup)
    {
        _backup = backup;
        var nodes = backup.Manifest.Buckets.Values.Append(lost.Shape.Default).Max(bucket => Math.Max(bucket.Quorum.R, bucket.Quorum.W));
        Cluster = new(lost.World, new SimOptions
        {
            Site = $"new{lost.World.Clusters.Count}",
            ClusterName = lost.Name,
            Shape = lost.Shape with { Nodes = nodes, Spares = 0, Buckets = lost.Shape.Buckets.Clear() },
            MoveRate = "16MiB",
        });
        Cluster.AwaitFounding();
    }

    public SimCluster Cluster { get; }

    private DynamoAdmin Admin => field ??= Cluster.Admin(BackupMutations.RestoreProcess);

    /// <summary>Some downloads take seconds, as from a remote target, and the new disks may be slow.</summary>
    /// <returns>Null: the restore has succeeded.</returns>
    public Violation? TryRestore(MemoryTarget from)
    {
        var (random, target) = (Cluster.Stream("restore"), from.Copy());
        foreach (var node in Cluster.Members) node.Disk.Slowness = TimeSpan.FromMilliseconds(random.Next(200));
        target.OnOpen = _ => Cluster.World.Delay(TimeSpan.FromSeconds(random.Next(4) == 0 ? 2 * random.NextDouble() : 0));
        var restore = new ClusterRestore(Admin, Cluster.Nodes[0].Address, target, Timeout, merges: false, null, default)
        {
            Random = random,
        };
        try
        {
            Cluster.Finish(restore.RunAsync(_backup.Name));
            return null;
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            return new(Rule.RestoreHolds, $"a restore into a new cluster fails: {e.Message}");
        }
    }

    /// <summary>The new cluster has the backup's values of a key.</summary>
    public Violation? Check(Key key)
    {
        var saved = Shown(key, [_backup.Records.GetValueOrDefault(key.Stored, VersionSet.Empty)]);
        var restored = Shown(key, Cluster.Members.Select(node => node.Engine!.Read(new RecordKey(key.Stored)).Versions));
        Cluster.World.Tally.Judges(Rule.RestoreHolds, saved != "");
        return saved == restored ? null : new(Rule.RestoreHolds, $"{key} is [{saved}] in the backup, and [{restored}] in a new cluster");
    }

    /// <summary>Merges a later backup once restored values have expired, and judges a linearizable bucket.</summary>
    public IReadOnlyList<Violation> Merge(MemoryTarget from, MadeBackup later, string bucket)
    {
        var contact = Cluster.Nodes[0].Address;
        foreach (var option in _backup.Manifest.Options.Where(option => option.Name == BucketOption.Protected.Name))
            Cluster.Finish(Admin.SetProtectedAsync(contact, option.Bucket, isProtected: false, Timeout));
        Cluster.World.RunFor(ExpiryTime);
        var merge = new ClusterRestore(Admin, contact, from, Timeout, merges: true, null, default)
        {
            Random = Cluster.Stream("merge"),
        };
        try
        {
            var report = Cluster.Run(merge.RunAsync(later.Name), TimeSpan.FromMinutes(5));
            var keys = later.Records.Keys.Where(key => key.Bucket == bucket);
            return [.. keys.Select(key => CheckMerged(key, later, report)).OfType<Violation>()];
        }
        catch (Exception e) when (e is BackupException or DynamoException)
        {
            return [new(Rule.RestoreHolds, $"the merge of a later backup fails: {e.Message}")];
        }
    }

    /// <summary>Ends the cluster's nodes. The world runs on.</summary>
    public void Dispose()
    {
        foreach (var node in Cluster.Members) Cluster.Kill(node, losesTail: false);
    }

    private Violation? CheckMerged(StorageKey key, MadeBackup later, RestoreReport report)
    {
        var earlier = _backup.Records.GetValueOrDefault(key, VersionSet.Empty);
        var rules = new MergeRules(earlier, later.Records[key], Cluster.World.TrueTimeMs + AheadMs);
        var copies = Cluster.Members.Select(node => node.Engine!.Read(new RecordKey(key)).Versions);
        var merged = copies.Aggregate((all, copy) => all.Merge(copy)).Committed();
        Cluster.World.Tally.Judges(Rule.RestoreHolds, rules.HasNewValue);
        if (rules.WhyWrong(merged, report.ConcurrentKeys.Contains(DynamoKey.Of(key))) is not { } fault) return null;
        return new(Rule.RestoreHolds, $"{key} {fault}: {earlier} and then {later.Records[key]} have made {merged}");
    }

    private string Shown(Key key, IEnumerable<VersionSet> copies)
    {
        var merged = copies.Aggregate((all, copy) => all.Merge(copy));
        var found = new Outcome.Found(key.Kind == KeyKind.LastWrite ? merged.LastWriteOnly() : merged, 1);
        var (read, nowMs) = (new Operation(Verb.Get, key), Cluster.World.TrueTimeMs + AheadMs);
        Values.Show(read, found.Values(nowMs), found.Data(nowMs).Select(DynamoData.Of));
        return string.Join(',', read.Shown.Order());
    }
}
