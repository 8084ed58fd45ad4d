using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Testing;

namespace Dynamo.Cli.Tests;

public sealed class ExporterTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_keys_of_a_linearizable_bucket_are_exported_only_by_its_name()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var node = cluster.Nodes[0];
        var admin = DynamoAdmin.In(cluster.SystemOf(node));
        await admin.SetLinearizableAsync(cluster.AddressOf(node), "names", isLinearizable: true, Timeout);
        var client = await cluster.ConnectAsync();
        await client.OverwriteAsync(new DynamoKey("cart:1", "carts"), new byte[1]);
        Assert.Equal(1, await ExportAsync(client, bucket: null));
        await client.OverwriteAsync(new DynamoKey("ada", "names"), new byte[1]);

        var refusal = await Assert.ThrowsAsync<UsageException>(() => ExportAsync(client, bucket: null));

        Assert.StartsWith("bucket names is linearizable", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, await ExportAsync(client, "names"));
        Assert.Equal(1, await ExportAsync(client, bucket: null, prefix: "cart:"));
    }

    private static async Task<long> ExportAsync(DynamoClient client, string? bucket, string prefix = "")
    {
        var retry = new Retry(client.Clock, CancellationToken.None) { Limit = Timeout };
        var exporter = new Exporter(client, new RequestSettings(), retry, inFlight: 1);
        using var writer = RecordWriter.Create(Stream.Null, FileFormat.JsonLines);
        await exporter.RunAsync(bucket, Encoding.UTF8.GetBytes(prefix), writer);
        return exporter.Exported;
    }
}
