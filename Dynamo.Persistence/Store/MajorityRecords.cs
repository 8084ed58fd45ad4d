using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Util;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Protocol;

namespace Dynamo.Persistence.Store;

/// <summary>Reads and writes majorities of primaries. The journal's requests are idempotent, so it retries all.</summary>
internal sealed class MajorityRecords(IDynamoClient client, Layout layout, ActorSystem system) : IRecords
{
    private const int MaxAttempts = 4;
    private static readonly RequestSettings Majority = new(Ttl: TimeSpan.Zero) { IsMajority = true, AllowStale = false };

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "Dynamo.Persistence");
    private readonly BucketCheck _bucket = new(client, layout, Majority);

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

    public Task BackOffAsync(int attempt) => system.Pause(
        TimeSpan.FromMilliseconds(25 << Math.Min(attempt, 5)) * (0.5 + ThreadLocalRandom.Current.NextDouble()));

    public void Warn(string message) => _log.Warning("{0}", message);

    private async Task<T> SendAsync<T>(Func<Task<T>> request)
    {
        for (var attempt = 1; ; attempt++)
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
            catch (DynamoException e) when (attempt < MaxAttempts && e is not DynamoBadRequestException)
            {
                await BackOffAsync(attempt).ConfigureAwait(false);
            }
        }
    }
}
