using Dynamo.Client.Telemetry;

namespace Dynamo.Client.Indexes;

/// <summary>The time since a running follower was caught up. It is a metric until it is disposed.</summary>
internal sealed class IndexLag : IDisposable
{
    private static readonly LagGauge<IndexLag> Running = new(
        "dynamo.client.index.lag", "Time since this instance's follower of a secondary index was caught up.", lag => lag.Value);

    private readonly DynamoClient _client;
    private long _caughtUpTicks;

    public IndexLag(DynamoClient client, string bucket, string index, int version)
    {
        _client = client;
        Reset();
        Running.Add(this, [new("bucket", bucket), new("index", index), new("version", version)]);
    }

    public TimeSpan Value => _client.Now - new TimeSpan(Volatile.Read(ref _caughtUpTicks));

    public void Reset() => Volatile.Write(ref _caughtUpTicks, _client.Now.Ticks);

    public void Dispose() => Running.Remove(this);
}
