using Dynamo.Bench.Large;
using Dynamo.Bench.Product;
using Dynamo.Cli.Bench;
using Dynamo.Client;
using static Dynamo.Bench.Rivals.BulkRow;

namespace Dynamo.Bench.Rivals;

/// <summary>The bulk jobs, by the commands of the system's own build. The client reads the feed and deletes the items.</summary>
internal sealed class DynamoBulkJobs(LoadedSystem system, CancellationToken cancellation) : IBulkJobs
{
    private const string Source = "records";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("dynamo-bench-bulk-");
    private readonly ClusterControl _cluster = new(system, cancellation);
    private string? _csv;
    private LoadedSystem? _restored;

    private int Records => system.Data.Records;

    public async Task<Func<Task>> PrepareAsync(string row, string name)
    {
        await StopRestoredAsync();
        if (_csv is null)
        {
            _csv = WriteCsv(_folder.FullName, system.Data);
            await ImportAsync(Source);
        }
        var path = Path.Combine(_folder.FullName, name);
        switch (row)
        {
            case "export": return () => RunAsync(system, "export", $"{path}.csv", "--bucket", Source);
            case "backup": return () => RunAsync(system, "admin", "backup", path);
            case "restore":
                await RunAsync(system, "admin", "backup", path);
                var empty = _restored = await LoadedSystem.StartAsync("dynamo-durable", system.Build, system.Data, cancellation);
                return () => RunAsync(empty, "admin", "restore", path);
            case "import": return () => ImportAsync(name);
            case "write-all":
                var value = BenchValue.Next(system.Data.RecordBytes);
                var writes = Enumerable.Range(0, Records)
                    .Select(record => BulkWrite.Overwrite(new(DataSet.KeyOf(record), name), value));
                return () => system.Dynamo.WriteAllAsync(writes, cancellation: cancellation);
            case "feed":
                await _cluster.AddFeedAsync(name);
                var cursor = (await WatchAsync(name, DynamoWatch.Now).LastAsync(cancellation)).Cursor;
                await ImportAsync(name);
                return async () => Expect(await WatchAsync(name, cursor).SelectMany(page => page.Changes).LongCountAsync());
            default:
                var items = new DynamoKey("k", name);
                await system.Dynamo.WriteAllAsync(
                    Enumerable.Range(0, Records).Select(item => BulkWrite.Overwrite(items with { Sort = $"{item:d9}" }, system.Data.NextValue())),
                    cancellation: cancellation);
                return async () => Expect(await system.Dynamo.DeleteItemsAsync(new(items)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopRestoredAsync();
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private void Expect(long found)
    {
        if (found < Records) throw new BenchException($"dynamo: {found} records in place of {Records}");
    }

    private static Task RunAsync(LoadedSystem cluster, params string[] words) =>
        ProductNodes.CommandAsync(cluster.Build.Path, [.. words, "--contact", cluster.Nodes.Addresses[0]]);

    private Task ImportAsync(string bucket) => RunAsync(system, "import", _csv!, "--key", "k", "--value", "v", "--bucket", bucket);

    private IAsyncEnumerable<FeedPage> WatchAsync(string bucket, string from) =>
        system.Dynamo.WatchAsync(new DynamoWatch(bucket) { From = from, UntilCaughtUp = true }, null, cancellation);

    private async Task StopRestoredAsync()
    {
        if (_restored is not null) await _restored.DisposeAsync();
        _restored = null;
    }
}
