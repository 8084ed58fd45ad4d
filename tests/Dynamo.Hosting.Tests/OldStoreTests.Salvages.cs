using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Support;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

/// <summary>The salvages of tests/Versions/write-salvage.</summary>
public sealed partial class OldStoreTests
{
    [Theory]
    [InlineData("19284a6c")]
    [InlineData("a6fdea25")]
    [InlineData("51d395b8")]
    public async Task The_salvage_of_a_former_version_restores_every_record_and_hint(string release)
    {
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        await using var admin = DynamoAdmin.Open();

        var report = await RestoreAsync(node, Versions.At(release, "salvage"));

        Assert.True(report.Backup.MayLackWrites);
        var lines = await File.ReadAllLinesAsync(Versions.At(release, Keys));
        Assert.Equal(lines, await Task.WhenAll(lines.Select(line => LineAsync(dynamo, KeyOf(line.Split(' ')[0])))));
        var cluster = await admin.ClusterAsync(AddressOf(node), Limit);
        Assert.Equal(ConflictMode.LastWriteWins, cluster.Bucket("last").Options.Conflicts);
        await node.StopAsync();
    }

    /// <summary>Restores the only backup of a kept target, from a copy, since a restore marks its target as in use.</summary>
    private async Task<RestoreReport> RestoreAsync(IHost node, string kept)
    {
        foreach (var file in Directory.GetFiles(kept, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(_folder.At("target"), Path.GetRelativePath(kept, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
        var name = Path.GetFileNameWithoutExtension(Directory.GetFiles(Path.Combine(kept, "backups")).Single());
        using var target = BackupTargets.Open(_folder.At("target"));
        await using var admin = DynamoAdmin.Open();
        await using var dynamo = await ConnectAsync(node);
        await dynamo.GetAsync("waits for the ring");
        return await new ClusterRestore(admin, AddressOf(node), target, Limit, merges: true, null, default).RunAsync(name);
    }
}
