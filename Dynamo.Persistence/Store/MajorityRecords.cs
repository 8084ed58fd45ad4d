using System.Text;
using Akka.Actor;
using Akka.Event;
using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Reads and writes majorities of primaries. The journal's requests are idempotent, so it retries all.</summary>
internal sealed class MajorityRecords(IDynamoClient client, Layout layout, ActorSystem system) : IRecords
{
    private const int MaxAttempts = 4;
    private const int MaxDoublings = 4;
    private static readonly RequestSettings Majority = RequestSettings.Majority;

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "Dynamo.Persistence");
    private readonly BucketCheck _bucket = new(client, layout, Majority);
    private readonly Retry _retry = new(ClientClock.Of(client), CancellationToken.None) { MaxAttempts = MaxAttempts };

    public Layout Layout => layout;

    public TimeSpan Now => system.Scheduler.MonotonicClock;

    public Task<GetResult> GetAsync(DynamoKey key) => SendAsync(() => client.GetAsync(key, Majority));

    public Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context) =>
        SendAsync(() => client.PutAsync(key, value, context, Majority));

    public Task DeleteAsync(DynamoKey key, DynamoContext context) =>
        SendAsync(() => client.DeleteAsync(key, context, Majority));

    public Task<QueryPage> QueryAsync(DynamoQuery query, string token) =>
        SendAsync(() => client.QueryPageAsync(query, token, Majority));

    public Task<ListPage> ListAsync(string prefix, string token) => SendAsync(() =>
        client.ListPageAsync(layout.Bucket, Encoding.UTF8.GetBytes(prefix), token, settings: Majority));

    /// <summary>Reads one key, without retries.</summary>
    public async Task PingAsync(CancellationToken cancellation)
    {
        await _bucket.PassAsync().ConfigureAwait(false);
        await client.GetAsync(layout.Marker, Majority, cancellation).ConfigureAwait(false);
    }

    public Task BackOffAsync(int attempt) => _retry.BackOffAsync(1 + Math.Min(attempt, MaxDoublings));

    public void Warn(string message) => _log.Warning("{0}", message);

    private Task<T> SendAsync<T>(Func<Task<T>> request) => _retry.RunAsync(async () =>
    {
        try
        {
            await _bucket.PassAsync().ConfigureAwait(false);
            return await request().ConfigureAwait(false);
        }
        catch (DynamoBadRequestException e) when (e.Field == "n")
        {
            throw new DynamoBadRequestException("the journal needs nodes of 0.9.0 or later: upgrade all nodes first");
        }
    });
}
