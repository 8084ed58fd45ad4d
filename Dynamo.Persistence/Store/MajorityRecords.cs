using System.Text;
using Akka.Actor;
using Akka.Event;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Persistence.Format;
using Dynamo.Protocol;

namespace Dynamo.Persistence.Store;

/// <summary>Reads and writes majorities of primaries. The journal's requests are idempotent, so it retries all.</summary>
internal sealed class MajorityRecords(IDynamoClient client, Layout layout, ActorSystem system) : IRecords
{
    private const int MaxAttempts = 4;
    private const int MaxDoublings = 4;
    private static readonly RequestSettings Majority = RequestSettings.Majority;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "Dynamo.Persistence");
    private readonly BucketCheck _bucket = new(client, layout, Majority);
    private readonly RequestSettings _puts = Majority.Owning(client.TakesOwnedValues);
    private readonly Retry _retry = new(client.Clock, CancellationToken.None) { MaxAttempts = MaxAttempts };

    // An overloaded cluster is healthy, and a request that it has refused costs it next to nothing.
    private readonly Retry _whileOverloaded =
        new(client.Clock, CancellationToken.None) { Limit = TimeSpan.FromSeconds(30) };

    public static RequestSettings Settled { get; } = Majority with { Settles = true };

    public Layout Layout => layout;

    public TimeSpan Now => system.Scheduler.MonotonicClock;

    public long UtcTicks => system.Scheduler.Now.UtcTicks;

    public double Jitter => ClientClock.Jitter;

    public ulong NewProposer() => client.NewId();

    public Task<GetResult> GetAsync(DynamoKey key) => SendAsync(() => client.GetAsync(key, Majority));

    public Task<GetResult> GetSettledAsync(DynamoKey key) => SendAsync(() => client.GetAsync(key, Settled));

    public Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, string? contentType = null)
    {
        var settings = contentType is null ? _puts : _puts with { ContentType = contentType };
        return SendAsync(() => client.PutAsync(key, value, context, settings));
    }

    public Task DeleteAsync(DynamoKey key, DynamoContext context) =>
        SendAsync(() => client.DeleteAsync(key, context, Majority));

    public Task<QueryPage> QueryAsync(DynamoQuery query, string token) =>
        SendAsync(() => client.QueryPageAsync(query with { BoundsAreText = true }, token, Settled));

    public Task<ListPage> ListAsync(string prefix, string token) => SendAsync(() =>
        client.ListPageAsync(layout.Bucket, Encoding.UTF8.GetBytes(prefix), token, settings: Majority));

    /// <summary>Reads one key, without retries.</summary>
    public async Task PingAsync(CancellationToken cancellation)
    {
        await _bucket.PassAsync().ConfigureAwait(false);
        await client.GetAsync(layout.Marker, Majority, cancellation).ConfigureAwait(false);
    }

    public Task BackOffAsync(int attempt) => _retry.BackOffAsync(1 + Math.Min(attempt, MaxDoublings));

    public Task PauseAsync(TimeSpan time, CancellationToken cancellation) => system.Pause(time, cancellation);

    public void Warn(string message) => _log.Warning("{0}", message);

    private Task<T> SendAsync<T>(Func<Task<T>> request) => _retry.RunAsync(
        () => _whileOverloaded.RunAsync(() => SendOnceAsync(request), isFinal: e => e is not DynamoOverloadedException),
        isFinal: e => e is DynamoOverloadedException);

    private async Task<T> SendOnceAsync<T>(Func<Task<T>> request)
    {
        await _bucket.PassAsync().ConfigureAwait(false);
        return await request().ConfigureAwait(false);
    }
}
