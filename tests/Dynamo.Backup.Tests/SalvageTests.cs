using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Salvage;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage;
using Dynamo.Storage.Dump;
using Dynamo.Tests.Support;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

/// <summary>The backup that is made from the folder of a stopped node.</summary>
[Trait("Level", "Gate")]
public sealed class SalvageTests : IDisposable
{
    private static readonly BucketOptions LastWriteWins = Bucket(1, 1, 1) with { Conflicts = ConflictMode.LastWriteWins };

    private readonly TempFolder _data = new();
    private readonly MemoryTarget _target = new();

    public void Dispose()
    {
        _data.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task A_merge_brings_back_records_hints_and_set_aside_records_and_adopts_no_founding()
    {
        await FillAsync();
        var salvage = await SalvageAsync();
        await using var site = await Site.StartAsync();
        await site.PutAsync("shop", "newer", "plum");

        var report = await RestoreAsync(site, salvage.Name, new RestoreOptions());

        Assert.Equal("3 Restored", Site.Outcomes(report));
        Assert.Equal("hint own set-aside", await site.GetAsync("shop", "cart"));
        Assert.Equal("fig", await site.GetAsync("shop", "hinted"));
        Assert.Equal("plum", await site.GetAsync("shop", "newer"));
        Assert.Equal(ConflictMode.LastWriteWins, (await site.OptionsAsync("logs")).Conflicts);
    }

    [Fact]
    public async Task A_wrong_conflict_mode_collapses_no_siblings()
    {
        await FillAsync();
        var salvage = await SalvageAsync(ConflictMode.LastWriteWins);
        await using var site = await Site.StartAsync();

        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(site, salvage.Name, new RestoreOptions()));
        await RestoreAsync(site, salvage.Name, new RestoreOptions { Bucket = "shop" });

        Assert.Equal("hint own set-aside", await site.GetAsync("shop", "cart"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("ff")]
    public async Task Without_the_nodes_options_a_merge_goes_by_those_of_the_cluster(string savedState)
    {
        await FillAsync(Convert.FromHexString(savedState));
        var salvage = await SalvageAsync();
        await using var site = await Site.StartAsync();
        await site.SetAsync("logs", LastWriteWins);

        var report = await RestoreAsync(site, salvage.Name, new RestoreOptions());

        Assert.Equal("3 Restored", Site.Outcomes(report));
        Assert.Equal("hint own set-aside", await site.GetAsync("shop", "cart"));
        Assert.Contains(salvage.Warnings, warning => warning.Contains("the cluster's bucket options apply", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_change_of_the_mode_that_the_node_has_missed_counts_only_in_its_own_cluster(bool isOwnCluster)
    {
        await using var site = await Site.StartAsync();
        var header = (await site.Admin.DirectoryAsync(site.Contact, Long)).State.Header;
        await FillAsync(Saved(ClusterState.Empty with { Header = isOwnCluster ? header : header with { FoundingId = 1 } }));
        var salvage = await SalvageAsync();
        await site.SetAsync("shop", LastWriteWins);

        var restoring = RestoreAsync(site, salvage.Name, new RestoreOptions());

        if (isOwnCluster) Assert.Equal("3 Restored", Site.Outcomes(await restoring));
        else await Assert.ThrowsAsync<BackupException>(() => restoring);
    }

    [Fact]
    public async Task The_manifest_keeps_the_lists_of_data_centres_and_is_safe_from_earlier_programs()
    {
        await FillAsync();

        var backup = await new BackupCatalog(_target).ReadAsync((await SalvageAsync()).Name, default);

        Assert.Equal(["east"], backup.BucketDatacenters["local"]);
        Assert.Equal((3, true, true, true), (backup.Form, backup.IsSalvage, backup.IsInDoubt, backup.MayLackWrites));
        Assert.DoesNotMatch(TargetLayout.BackupName, backup.Write().Name);
        Assert.NotEqual(0, backup.Founding);
        Assert.True(backup is { Grants: null, Indexes: null });
    }

    [Fact]
    public async Task A_salvage_is_neither_pruned_nor_the_default_backup()
    {
        await FillAsync();
        var salvage = await SalvageAsync();
        var catalog = new BackupCatalog(_target);
        var owner = salvage.Backup.Owner;
        var newer = await Sweep.Records.SavePartsAsync(_target, 0, []) with
        {
            Taken = salvage.Backup.Taken.AddDays(1),
            Founding = owner.Founding,
        };
        var name = await catalog.WriteAsync(newer, default);

        var removal = await new OldBackups(_target, default).RemoveAsync(owner.Name, keep: 1);

        Assert.Equal((0, 0, 0), (removal!.Backups.Count, removal.Parts, removal.Unowned.Count));
        var chosen = DefaultBackup.Choose([(salvage.Name, salvage.Backup), (name, newer)], owner.Name);
        Assert.Equal(name, chosen);
        var refusal = await Assert.ThrowsAsync<BackupException>(() => SalvageAsync());
        Assert.Equal($"a salvage needs an empty target, and this one has the backup {name}", refusal.Message);
    }

    [Fact]
    public async Task A_dump_that_is_cut_short_leaves_no_salvage_and_can_be_repeated()
    {
        await FillAsync();

        await Assert.ThrowsAsync<EndOfStreamException>(() => SalvageAsync(cutBytes: 1));

        Assert.Empty(await new BackupCatalog(_target).NamesWithDoubtsAsync(default));
        Assert.Equal(5, (await SalvageAsync()).Backup.Records);
    }

    private Task<RestoreReport> RestoreAsync(Site site, string name, RestoreOptions options) =>
        new ClusterRestore(site.Admin, site.Contact, _target, Long, merges: true, null, default).RunAsync(name, options);

    private async Task<SalvageReport> SalvageAsync(ConflictMode mode = ConflictMode.Siblings, int cutBytes = 0)
    {
        using var dump = new MemoryStream();
        new StoreDumper(dump, default).Dump(_data.Path);
        dump.SetLength(dump.Length - cutBytes);
        dump.Position = 0;
        return await new SalvageWriter(_target, mode, null, default).RunAsync(dump);
    }

    private static byte[] Saved(ClusterState state)
    {
        var to = new ByteWriter();
        StateCodec.Write(to, state);
        return to.ToArray();
    }

    /// <param name="savedState">Null: one in which the last write wins in the bucket logs.</param>
    private async Task FillAsync(byte[]? savedState = null)
    {
        var settings = new StorageSettings("sqlite", new(_data.Path, SyncsCommits: false, 100, 1 << 20, 100, 1 << 20));
        using var store = StorageEngines.Open(settings, "dynamo", N3);
        await store.WriteAsync(
        [
            Put("shop", "cart", null, Value("own", 7)),
            Put("shop", "cart", N2, Value("hint", 8)),
            Put("shop", "cart", RecordKey.SetAside, Value("set-aside", 9)),
            Put("shop", "hinted", N1, Value("fig", 7, start: 2)),
            Put("logs", "k", null, Value("line", 7, start: 3)),
        ]);
        var links = new ByteWriter();
        LinkStateCodec.Write(links, LinkState.Empty.With("local", new Revised<string>(1, ["east"])));
        await store.SetMetaAsync("cluster", savedState ?? Saved(ClusterState.Empty.With("logs", new BucketEntry(1, LastWriteWins))));
        await store.SetMetaAsync(SectionCodec.LinksName, links.ToArray());

        static MergeIn Put(string bucket, string key, NodeId? hintFor, VersionSet set) =>
            new(new RecordKey(StorageKey.Of(bucket, Encoding.UTF8.GetBytes(key)), hintFor), set, ConflictMode.Siblings);
    }
}
