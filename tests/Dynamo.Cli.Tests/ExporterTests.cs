using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Timing;
using Dynamo.Testing;

namespace Dynamo.Cli.Tests;

public sealed class ExporterTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(FileFormat.JsonLines)]
    [InlineData(FileFormat.Csv)]
    public async Task An_export_of_all_buckets_marks_linearizable_records_which_only_such_a_bucket_takes(string format)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var node = cluster.Nodes[0];
        var admin = DynamoAdmin.In(cluster.SystemOf(node));
        await admin.SetLinearizableAsync(cluster.AddressOf(node), "names", isLinearizable: true, Timeout);
        var client = await cluster.ConnectAsync();
        await client.OverwriteAsync(new DynamoKey("cart:1", "carts"), new byte[1]);
        await client.OverwriteAsync(new DynamoKey("ada", "names"), new byte[1]);

        var records = await ExportAsync(client, bucket: null, format);

        Assert.Equal([("names", true), ("carts", false)], records.Select(record => (record.Key.Bucket, record.IsLinearizable)));
        Assert.False(Assert.Single(await ExportAsync(client, "names", format)).IsLinearizable);
        Assert.Equal(2, await ImportAsync(client, records));
        KeyRecord[] moved = [.. records.Select(record => record with { Key = new(record.Key.Bytes, "copy") })];
        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync(client, moved));
        Assert.Contains("dynamo admin bucket copy --linearizable on", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(await client.ListAsync("copy").ToListAsync());
        await admin.SetLinearizableAsync(cluster.AddressOf(node), "copy", isLinearizable: true, Timeout);
        Assert.Equal(2, await ImportAsync(client, moved));
    }

    [Fact]
    public async Task An_export_reads_no_page_of_values_ahead_of_the_users_limit()
    {
        const int items = 100, chunksAhead = 3;
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var client = await cluster.ConnectAsync();
        await StoreAsync(version: 1);
        using var writer = new Recorder(onFirst: () => StoreAsync(version: 2).GetAwaiter().GetResult());
        var retry = new Retry(client.Clock, CancellationToken.None) { Limit = Timeout };

        await new Exporter(client, new RequestSettings(), retry, inFlight: 1).RunAsync("b", prefix: default, writer);

        Assert.Equal(items, writer.Versions.Count);
        // Also the chunk that is being written, and the one in the window of single reads.
        Assert.InRange(writer.Versions.Count(version => version == 1), 1, chunksAhead + 2);

        Task StoreAsync(byte version) => client.WriteAllAsync(
            Enumerable.Range(0, items).Select(i => BulkWrite.Overwrite(new("c", "b") { Sort = $"{i}" }, new[] { version })));
    }

    private static async Task<KeyRecord[]> ExportAsync(DynamoClient client, string? bucket, string format)
    {
        var retry = new Retry(client.Clock, CancellationToken.None) { Limit = Timeout };
        var exporter = new Exporter(client, new RequestSettings(), retry, inFlight: 1);
        var file = new MemoryStream();
        using (var writer = RecordWriter.Create(file, format, hasMarkColumn: client.HasLinearizableBuckets))
            await exporter.RunAsync(bucket, prefix: default, writer);
        using var input = new TextInput(new MemoryStream(file.ToArray()));
        return [.. new RecordReader(input, new FileLayout(), Assert.Fail).Read().Select(row => row.Record!)];
    }

    private static async Task<long> ImportAsync(DynamoClient client, KeyRecord[] records)
    {
        var settings = new RequestSettings(Timeout: Timeout);
        var importer = new Importer((record, _) => new KeyReplacer(client, settings).ReplaceAsync(record), inFlight: 8, maxErrors: 1)
        {
            Admit = new LinearizableCheck(client, settings).RequireAsync,
            RetryFor = Timeout,
        };
        var rows = records.Select((record, index) => new Row(new Place(index + 1), Length: 1, record, Error: null));
        await importer.RunAsync(rows.ToAsyncEnumerable(), Assert.Fail);
        return importer.Imported;
    }

    private sealed class Recorder(Action onFirst) : RecordWriter
    {
        public List<byte> Versions { get; } = [];

        public override long Write(KeyRecord record)
        {
            if (Versions.Count == 0) onFirst();
            Versions.Add(record.Values[0].Bytes.Span[0]);
            return 1;
        }

        public override void Dispose()
        {
        }
    }
}
