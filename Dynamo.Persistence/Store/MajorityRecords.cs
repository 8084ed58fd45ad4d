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

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "Dynamo.Persistence");
    private readonly Majority _majority = new(client, layout);

    public Layout Layout => layout;

    public TimeSpan Now => system.Scheduler.MonotonicClock;

    public Task<GetResult> GetAsync(DynamoKey key) => SendAsync(majority => client.GetAsync(key, majority));

    public Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context) =>
        SendAsync(majority => client.PutAsync(key, value, context, majority));

    public Task DeleteAsync(DynamoKey key, DynamoContext context) =>
        SendAsync(majority => client.DeleteAsync(key, context, majority));

    public Task<QueryPage> QueryAsync(DynamoQuery query, string token) =>
        SendAsync(majority => client.QueryPageAsync(query, token, majority));

    public Task<ListPage> ListAsync(string prefix, string token) => SendAsync(majority =>
        client.ListPageAsync(layout.Bucket, Encoding.UTF8.GetBytes(prefix), token, settings: majority));

    /// <summary>Reads one key, without retries.</summary>
    public async Task PingAsync(CancellationToken cancellation)
    {
        var majority = await _majority.GetAsync(Now).ConfigureAwait(false);
        await client.GetAsync(layout.Marker, majority, cancellation).ConfigureAwait(false);
    }

    public Task BackOffAsync(int attempt) => system.Pause(
        TimeSpan.FromMilliseconds(25 << Math.Min(attempt, 5)) * (0.5 + ThreadLocalRandom.Current.NextDouble()));

    public void Warn(string message) => _log.Warning("{0}", message);

    private async Task<T> SendAsync<T>(Func<RequestSettings, Task<T>> request)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await request(await _majority.GetAsync(Now).ConfigureAwait(false)).ConfigureAwait(false);
            }
            catch (DynamoBadRequestException e) when (attempt < MaxAttempts && e.Field is "r" or "w")
            {
                _majority.Forget();
            }
            catch (DynamoException e) when (attempt < MaxAttempts && e is not DynamoBadRequestException)
            {
                await BackOffAsync(attempt).ConfigureAwait(false);
            }
        }
    }
}
