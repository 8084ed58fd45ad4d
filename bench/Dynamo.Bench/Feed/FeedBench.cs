using Dynamo.Bench.Large;
using Dynamo.Cli.Bench;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>What the parts of `feed` share.</summary>
/// <param name="Reader">The consumers' client.</param>
internal sealed record FeedBench(
    LoadedSystem System, ClusterControl Cluster, DynamoClient Reader, FeedSize Size, CancellationToken Cancellation)
{
    /// <summary>The CPU time of the nodes, and of this process.</summary>
    public (TimeSpan Nodes, TimeSpan Client) Cpu => (System.Nodes.CpuOfNodes(), Environment.CpuUsage.TotalTime);

    public Task<PutResult> PutAsync(string bucket, int key, DynamoContext context) =>
        System.Dynamo.PutAsync(new DynamoKey(DataSet.KeyOf(key), bucket), BenchValue.Next(System.Data.ValueBytes), context);

    public Task<Throughput> InsertAsync(string bucket, int from, int to) =>
        System.ForEachNumberAsync(from, to, key => PutAsync(bucket, key, DynamoContext.None));

    public IAsyncEnumerable<FeedPage> WatchAsync(string bucket, string from) =>
        Reader.WatchAsync(new DynamoWatch(bucket) { From = from, UntilCaughtUp = true }, null, Cancellation);

    public Task<Consumer> FollowAsync(string bucket, Action<DynamoChange>? observe = null) =>
        Consumer.StartAsync(Reader, bucket, observe, Cancellation);

    /// <summary>A cursor after the writes so far.</summary>
    public async Task<string> CursorAsync(string bucket) =>
        (await WatchAsync(bucket, DynamoWatch.Now).LastAsync(Cancellation)).Cursor;
}
