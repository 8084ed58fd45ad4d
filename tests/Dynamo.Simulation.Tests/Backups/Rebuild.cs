using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Requests;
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

    /// <summary>Some downloads take seconds, as from a remote target, and the new disks may be slow.</summary>
    /// <returns>Null: the restore has succeeded.</returns>
    public Violation? TryRestore(MemoryTarget from)
    {
        var (random, target) = (Cluster.Stream("restore"), from.Copy());
        foreach (var node in Cluster.Members) node.Disk.Slowness = TimeSpan.FromMilliseconds(random.Next(200));
        target.OnOpen = _ => Cluster.World.Delay(TimeSpan.FromSeconds(random.Next(4) == 0 ? 2 * random.NextDouble() : 0));
        var restore = new ClusterRestore(Cluster.Admin("restore"), Cluster.Nodes[0].Address, target, Timeout, merges: false, null, default)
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

    /// <summary>Ends the cluster's nodes. The world runs on.</summary>
    public void Dispose()
    {
        foreach (var node in Cluster.Members) Cluster.Kill(node, losesTail: false);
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
