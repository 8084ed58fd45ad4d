using System.Security.Cryptography;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>A node whose store is destroyed while it runs: the built program.</summary>
[Collection(Crowd.Nodes)]
public sealed class DestroyedStoreTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly HostProcess _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task It_serves_nothing_wrong_rebuilds_its_store_and_tells_the_operator()
    {
        await _host.StartAsync();
        await using (var first = await _host.ConnectAsync())
            for (var i = 0; i < 20; i++) await first.PutAsync($"key-{i}", RandomNumberGenerator.GetBytes(10_000), DynamoContext.None);
        // The restart moves the records to a table file, and empties the caches.
        _host.Kill();
        await _host.StartAsync();
        Destroy(new DirectoryInfo(_host.DataDir).GetFiles("*.sst").MaxBy(file => file.Length)!.FullName);

        await using var dynamo = await _host.ConnectAsync();
        await Assert.ThrowsAsync<DynamoQuorumException>(() => dynamo.GetAsync("key-0"));
        await _host.AwaitLineAsync("not copied: the record of the key key-0 cannot be read");
        await using var admin = DynamoAdmin.Open();
        await Waiting.UntilAsync(
            async () => await admin.StatusAsync(NodeAddress.Parse(_host.Address), Limit) is { StoreFailure: "" } status
                && status.Warnings.Any(warning => warning.Contains("damaged-1", StringComparison.Ordinal)),
            Limit);
        await dynamo.PutAsync("key-0", "new"u8.ToArray(), DynamoContext.None);
        // Reads fail until the node has closed the gap that the rebuild opened.
        await Waiting.UntilAsync(async () => await Record.ExceptionAsync(async () => await dynamo.GetAsync("key-0")) is null, Limit);
        Assert.Equal("new"u8.ToArray(), (await dynamo.GetAsync("key-0")).Values.Single().ToArray());
    }

    // Overwritten in place with the same length: the node's open handles and mappings stay valid.
    private static void Destroy(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var nonsense = new byte[file.Length];
        Array.Fill(nonsense, (byte)0xFF);
        file.Write(nonsense);
    }
}
