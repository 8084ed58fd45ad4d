using System.Text;
using Akka.Actor;
using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

/// <summary>Backups of earlier releases, against a node of this version.</summary>
[Trait("Level", "Gate")]
public sealed class ReleaseCompatibilityTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly NodeConfig Config = NodeConfig.Parse("""
        dynamo { node.name = n1, storage.engine = memory, bucket { n = 1, r = 1, w = 1 } }
        akka { loglevel = OFF, remote.dot-netty.tcp.port = 0 }
        """);

    private IHost _host = null!;
    private NodeAddress _node;
    private DynamoClient _client = null!;
    private DynamoAdmin _admin = null!;

    /// <summary>The backups of later releases are of clusters into which that of 0.4.0 was restored.</summary>
    public static TheoryData<string> Releases =>
        ["e485c56", "3e7b019f", "5a4d7f9f", "b9e9239e", "2eb76d04", "dab1e58a", "19284a6c", "a6fdea25", "51d395b8"];

    public async Task InitializeAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDynamoNode(Config);
        _host = builder.Build();
        await _host.StartAsync();
        _node = _host.Services.GetRequiredService<RunningNode>().Address!.Value;
        var system = _host.Services.GetRequiredService<ActorSystem>();
        _client = DynamoClient.In(system, new() { Contacts = [_node], Timeout = Limit }, new Random(1));
        _admin = DynamoAdmin.Open();
        await _client.GetAsync("waits for the ring");
    }

    public async Task DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _client.DisposeAsync();
        await _host.StopAsync();
        _host.Dispose();
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_backup_of_a_release_restores(string release)
    {
        using var target = BackupTargets.Open(Path.Combine(AppContext.BaseDirectory, "Backups", release));
        var name = Assert.Single(await new BackupCatalog(target).NamesAsync(default));
        await new ClusterRestore(_admin, _node, target, Limit, merges: false, null, default).RunAsync(name);

        (string Key, string Values)[] expected =
        [
            ("plain", "apple"), ("siblings", "one two"), ("deleted", ""), ("expired", ""), ("lasting", "lasting"),
            ("long", new string('x', 5000)),
        ];
        foreach (var (key, values) in expected) Assert.Equal(values, Text((await GetAsync(key)).Values));
        Assert.False((await GetAsync("deleted")).Context.IsNone);
        Assert.Equal([new CounterData(5)], (await GetAsync("likes")).Data);
        Assert.Equal("a b", Text(((SetData)(await GetAsync("tags")).Data.Single()).Elements));
        Assert.Equal("last", Text((await GetAsync("line", "logs")).Values));
        var cluster = await _admin.ClusterAsync(_node, Limit);
        Assert.Equal(ConflictMode.LastWriteWins, cluster.Bucket("logs").Options.Conflicts);
        if (release is not ("e485c56" or "3e7b019f" or "5a4d7f9f"))
            Assert.Equal("order-2", Text((await _client.GetAsync(new DynamoKey("u17", "orders") { Sort = "2" })).Values));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_backup_of_a_release_is_kept_whole_and_then_pruned(string release)
    {
        var (source, copy) = (Path.Combine(AppContext.BaseDirectory, "Backups", release), Directory.CreateTempSubdirectory());
        foreach (var folder in new[] { "backups", "parts" })
            foreach (var file in new DirectoryInfo(Path.Combine(source, folder)).GetFiles())
                file.CopyTo(Path.Combine(copy.CreateSubdirectory(folder).FullName, file.Name));
        using var target = BackupTargets.Open(copy.FullName);
        var (catalog, pruning) = (new BackupCatalog(target), new OldBackups(target, default) { AcceptsShrinkage = true });
        var name = Assert.Single(await catalog.NamesAsync(default));
        var old = await catalog.ReadAsync(name, default);
        var newer = old with { Taken = old.Taken.AddDays(1), Parts = [old.Parts[0]] };
        await File.WriteAllBytesAsync(Path.Combine(copy.FullName, "backups", $"{newer.Write().Name}.json"), newer.Write().Content);

        Assert.Empty((await pruning.RemoveAsync(old.Cluster, keep: 2))!.Backups);
        Assert.Empty(await catalog.CheckAsync(old, null, default));
        var removal = await pruning.RemoveAsync(old.Cluster, keep: 1);
        Assert.Equal((name, old.Parts.Count - 1), (Assert.Single(removal!.Backups), removal.Parts));
        Assert.Empty(await catalog.CheckAsync(newer, null, default));
        copy.Delete(recursive: true);
    }

    [Theory]
    [InlineData("2eb76d04/deltas")]
    [InlineData("dab1e58a/deltas")]
    [InlineData("19284a6c/deltas")]
    [InlineData("a6fdea25/deltas")]
    [InlineData("51d395b8/deltas")]
    public async Task The_delta_backup_of_a_release_restores(string kept)
    {
        using var target = BackupTargets.Open(Versions.At(kept));
        var catalog = new BackupCatalog(target);
        var name = (await catalog.NamesAsync(default)).Max(StringComparer.Ordinal)!;
        var backup = await catalog.ReadAsync(name, default);
        Assert.True(backup.Parts.Count > backup.Partitions, "the backup has no deltas");

        await new ClusterRestore(_admin, _node, target, Limit, merges: false, null, default).RunAsync(name);

        foreach (var (key, values) in new[] { ("ada", "Oslo"), ("bo", "Rome"), ("cy", ""), ("late", "Lima") })
            Assert.Equal(values, Text((await GetAsync(key, "people")).Values));
        Assert.Equal(400, await _client.ListAsync("filler").CountAsync());
    }

    private static string Text(IEnumerable<ReadOnlyMemory<byte>> values) =>
        string.Join(' ', values.Select(value => Encoding.UTF8.GetString(value.Span)).Order());

    private Task<GetResult> GetAsync(string key, string bucket = "shop") => _client.GetAsync(new(key, bucket));
}
