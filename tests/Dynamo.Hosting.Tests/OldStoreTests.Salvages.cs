using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Support;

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
}
