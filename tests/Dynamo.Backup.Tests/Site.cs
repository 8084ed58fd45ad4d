using System.Text;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>An in-process cluster with a backup target. No repair runs unless a test reads a key.</summary>
internal sealed class Site : IAsyncDisposable
{
    // Above the ids in the dots that tests plant.
    private static ulong _lastStore = 1_000_000;

    private readonly TempFolder _folder = new();

    private Site(TestCluster cluster) =>
        (Cluster, Client, Target) = (cluster, cluster.ClientAt(Given.N1), BackupTargets.Open(_folder.Path));

    public TestCluster Cluster { get; }

    public DynamoClient Client { get; }

    public IBackupTarget Target { get; set; }

    public string Folder => _folder.Path;

    public DynamoAdmin Admin => DynamoAdmin.In(Cluster.SystemOf(Given.N1));

    public NodeAddress Contact => Cluster.AddressOf(Given.N1);

    public static async Task<Site> StartAsync(int nodes = 1, string hocon = "")
    {
        var site = new Site(await TestCluster.StartAsync(nodes, new TestClusterOptions
        {
            Hocon = $"dynamo {{ ring.partitions = 8, anti-entropy.interval = 60s }}\n{hocon}",
            // Test clusters number their stores alike, and a store takes another's dots under its own id for a rollback.
            Disk = (_, _) => new HeldEngine(new MemoryEngine(new StoreId(Interlocked.Increment(ref _lastStore)))),
        }));
        foreach (var store in site.Cluster.Nodes.Select(site.Store))
            await store.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, store.Gaps.Generation);
        return site;
    }

    public HeldEngine Store(NodeId node) => (HeldEngine)Cluster.EngineOf(node);

    /// <summary>Writes straight into the stores of some nodes.</summary>
    public Task PlantAsync(RecordKey key, VersionSet set, params NodeId[] nodes) =>
        Task.WhenAll(nodes.Select(node => Store(node).WriteAsync([new MergeIn(key, set, ConflictMode.Siblings)])));

    /// <summary>Writes each value as a sibling.</summary>
    public async Task PutAsync(string bucket, string key, params string[] values)
    {
        foreach (var value in values)
            await Client.PutAsync(new(key, bucket), Encoding.UTF8.GetBytes(value), DynamoContext.None);
    }

    public async Task<string> GetAsync(string bucket, string key) => string.Join(' ',
        (await Client.GetAsync(new(key, bucket))).Values.Select(v => Encoding.UTF8.GetString(v.Span)).Order(StringComparer.Ordinal));

    public Task SetAsync(string bucket, BucketOptions options) => Admin.SetBucketAsync(Contact, bucket, options, Given.Long);

    public async Task<BucketOptions> OptionsAsync(string bucket) =>
        (await Admin.ClusterAsync(Contact, Given.Long)).Bucket(bucket).Options;

    public async Task<int> AcceptLossesAsync() =>
        await Admin.AcceptLossesAsync((await Admin.ClusterAsync(Contact, Given.Long)).Members[0], Given.Long);

    public async Task AwaitWarningAsync(string text)
    {
        using var limit = new CancellationTokenSource(Given.Long);
        using var poll = new PeriodicTimer(Given.Often);
        while (!(await Admin.StatusAsync(Contact, Given.Long)).Warnings.Any(w => w.Contains(text, StringComparison.Ordinal)))
            await poll.WaitForNextTickAsync(limit.Token);
    }

    public Task<BackupReport> BackUpAsync(bool isPartial = false, bool trustsParts = false) =>
        new ClusterBackup(Admin, Contact, Target, Given.Long, isPartial, null,
            default)
        { TrustsParts = trustsParts }.RunAsync();

    /// <summary>Restores the newest backup of a site into this one.</summary>
    public async Task<RestoreReport> RestoreAsync(Site from, RestoreOptions? options = null, bool merges = false) =>
        await new ClusterRestore(Admin, Contact, from.Target, Given.Long, merges, null, default)
            .RunAsync((await new BackupCatalog(from.Target).NamesAsync(default))[^1], options ?? new RestoreOptions());

    public static string Outcomes(RestoreReport report) =>
        string.Join(", ", report.Outcomes.Where(o => o.Value > 0).Select(o => $"{o.Value} {o.Key}"));

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Target.Dispose();
        _folder.Dispose();
    }
}
