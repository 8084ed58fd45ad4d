using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage;
using Dynamo.Tests.Support;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

/// <summary>The linearizable buckets of tests/Versions/write-ballots.</summary>
public sealed partial class OldStoreTests
{
    [Theory]
    [InlineData("a67d416f/ballots", "stopped")]
    [InlineData("a67d416f/ballots", "killed")]
    [InlineData("a6fdea25/ballots", "stopped")]
    [InlineData("a6fdea25/ballots", "killed")]
    [InlineData("51d395b8/ballots", "stopped")]
    [InlineData("51d395b8/ballots", "killed")]
    public async Task The_open_proposal_of_a_former_version_is_committed(string kept, string store)
    {
        Versions.Unpack($"{kept}/{store}.tar.gz", _folder.At("n1/store.db"));
        var usual = NodeConfig.Parse("dynamo.node.name = n1").Settings.Storage;
        var settings = usual with { Sqlite = usual.Sqlite with { DataDir = _folder.At("n1") } };
        using (var engine = StorageEngines.Open(settings, "dynamo", new NodeId("n1")))
            Assert.True(engine.Read(new RecordKey(StorageKey.Of("names", "proposed"u8))).Versions.HasProposal());
        using var node = await StartAsync("n1", "");

        await AssertNamesAsync(node, proposed: "bo");
        await node.StopAsync();
    }

    [Theory]
    [InlineData("a67d416f/ballots")]
    [InlineData("a6fdea25/ballots")]
    [InlineData("51d395b8/ballots")]
    public async Task The_linearizable_bucket_in_the_backup_of_a_former_version_restores(string kept)
    {
        using var node = await StartAsync("n1", "");
        await RestoreAsync(node, Versions.At(kept, "backup"));

        // A backup has only committed values.
        await AssertNamesAsync(node, proposed: "");
        await node.StopAsync();
    }

    private static async Task AssertNamesAsync(IHost node, string proposed)
    {
        await using var dynamo = await ConnectAsync(node);
        await using var admin = DynamoAdmin.Open();
        string[] lines = ["names/taken = ada", "names/freed = ", $"names/proposed = {proposed}"];

        foreach (var line in lines) Assert.Equal(line, await LineAsync(dynamo, KeyOf(line.Split(' ')[0])));
        Assert.True(await admin.IsLinearizableAsync(AddressOf(node), "names", Limit));
        await Assert.ThrowsAsync<DynamoConditionException>(() => dynamo.PutIfAbsentAsync(KeyOf("names/taken"), "cy"u8.ToArray()));
        await dynamo.PutIfAbsentAsync(KeyOf("names/freed"), "cy"u8.ToArray());
    }
}
