using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Syntax;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>
/// Changes and drops the declared index of an <see cref="IndexUser"/>, drops all entries, and restores deleted records.
/// Every declaration gives the user's records the same terms.
/// </summary>
internal sealed class IndexOperator(SimCluster cluster, Workload workload, Random random)
{
    public const string Copy = "indexed-copy";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly DynamoAdmin _admin = cluster.Admin("index-operator");
    private readonly DynamoClient _client = cluster.Client("index-dropper", resendsPuts: false);

    private NodeAddress Contact => random.GetItems([.. cluster.Members], 1)[0].Address;

    public async Task RunAsync()
    {
        await RepeatAsync(DeclareAsync);
        await PauseAsync();
        for (; !workload.IsOver; await PauseAsync())
        {
            var step = random.Next(4);
            if (step == 0) await TryAsync(() => _admin.DropIndexAsync(Contact, IndexUser.Bucket, IndexUser.Name, Timeout));
            await (step switch
            {
                0 or 1 => RepeatAsync(DeclareAsync),
                2 => RepeatAsync(DropEntriesAsync),
                _ => TryAsync(() => RestoreAsync(into: null)),
            });
        }
    }

    /// <summary>Call once the replicas have converged. The index of a copy must take the restored records.</summary>
    public async Task CheckAsync(IndexUser user)
    {
        // An order that failed during the faults may have taken effect after the one that followed it.
        if (!IndexGeneration.DeclaredIn(cluster.State).Any()) await RepeatAsync(DeclareAsync);
        if (IndexBucket.IsDropping(cluster.State, IndexBucket.Of(_client.Datacenter!))) await RepeatAsync(DropEntriesAsync);
        // A restore that failed may have left its lease.
        while (BucketFill.Of(cluster.State, _client.Datacenter!, IndexUser.Bucket).WhyOpen(_client.WallMs) is not null) await PauseAsync();
        await user.CheckAsync();
        // A restore refuses a bucket without keys.
        await RepeatAsync(() => _client.OverwriteAsync(new("filler", IndexUser.Bucket), """{"term":"none"}"""u8.ToArray()));
        await RepeatAsync(() => DeclareAsync(Copy));
        await RepeatAsync(() => RestoreAsync(Copy));
        await user.CheckAsync(Copy);
    }

    private Task PauseAsync() => workload.PauseAsync(TimeSpan.FromSeconds(0.5 + (3 * random.NextDouble())));

    private Task DeclareAsync() => DeclareAsync(IndexUser.Bucket);

    private Task DeclareAsync(string bucket) => _admin.DeclareIndexAsync(
        Contact, bucket, IndexUser.Name,
        new("term")
        {
            IgnoresCase = random.Next(2) == 0,
            SortPath = random.GetItems([null, "id", "write", "write"], 1)[0],
            SortType = IndexSortType.Text,
        },
        Timeout);

    private async Task DropEntriesAsync() =>
        await _admin.DropBucketAsync(
            Contact, _client, IndexBucket.Of((await _client.FirstSiteAsync(default)).ClusterName), Timeout);

    private async Task RestoreAsync(string? into)
    {
        using var target = new MemoryTarget();
        var backup = await new ClusterBackup(_admin, Contact, target, Timeout, isPartial: true, null, default).RunAsync();
        await PauseAsync();
        await new ClusterRestore(_admin, Contact, target, Timeout, merges: false, null, default) { Random = random }
            .RunAsync(backup.Name, new RestoreOptions { Bucket = IndexUser.Bucket, Into = into });
    }

    private async Task RepeatAsync(Func<Task> command)
    {
        while (!await TryAsync(command)) await workload.PauseAsync(Timeout / 2);
    }

    private async Task<bool> TryAsync(Func<Task> command)
    {
        try
        {
            await command();
            return true;
        }
        catch (Exception e) when (e is DynamoException or BackupException)
        {
            cluster.World.Note($"index operator: {e.Message}");
            return false;
        }
    }
}
