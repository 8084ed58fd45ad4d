using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Identity;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>Backs up and restores given keys and values, with everything but the cluster.</summary>
internal static class Records
{
    public const string Cluster = "dynamo";
    public static readonly ClusterIdentity Owner = new(Cluster, 0);
    private static readonly Comparer<StorageKey> Order = Comparer<StorageKey>.Create(StorageKey.Compare);

    /// <param name="number">Becomes the second of the backup's time.</param>
    public static async Task<Manifest> SavePartsAsync(
        IBackupTarget target, int number, IEnumerable<Dictionary<string, string>> partitions, bool trustsParts = false,
        bool writesDeltas = true)
    {
        var (store, parts) = (await PartStore.OfAsync(target, trustsParts, default, Cluster), new List<PartChain>());
        foreach (var (partition, records) in partitions.Index())
        {
            // A part without a known source is written whole.
            parts.Add(await store.SaveAsync(partition, writesDeltas ? ["a replica"] : [], part =>
            {
                foreach (var (key, set) in SetsOf(records)) part.Add(key, set);
                return Task.CompletedTask;
            }, default));
        }
        return new Manifest(
            writesDeltas ? Manifest.DeltasForm : Manifest.CurrentForm, Cluster, DateTimeOffset.UnixEpoch.AddSeconds(number),
            parts.Count, BucketOptions.Default, new Dictionary<string, BucketOptions>(), [], [], MayLackWrites: false,
            [.. parts.SelectMany(chain => chain.Layers)]);
    }

    public static async Task<bool> RestoresAsync(
        IBackupTarget target, string name, IEnumerable<Dictionary<string, string>> partitions)
    {
        var records = new BackupRecords(target, await new BackupCatalog(target).ReadAsync(name, default), new RestoreOptions());
        var restored = await records.ReadAsync(_ => { }, default).Select(item => (item.Key, item.Set)).ToListAsync();
        return restored.SequenceEqual(partitions.SelectMany(SetsOf));
    }

    // A value's writes are concurrent, as after a reaping, so a merge of two layers would show both.
    private static IEnumerable<(StorageKey Key, VersionSet Set)> SetsOf(Dictionary<string, string> records) => records
        .Select(record => (Key: StorageKey.Of(record.Key), Given.Value(record.Value, 1 + (ulong)record.Value.Sum(c => c))))
        .OrderBy(record => record.Key, Order);
}
