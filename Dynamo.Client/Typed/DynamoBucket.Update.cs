using Dynamo.Core.Indexes;

namespace Dynamo.Client.Typed;

public sealed partial class DynamoBucket<T>
{
    /// <summary>Reads a key, changes its value, and writes it with a conditional put.</summary>
    /// <remarks>The condition also gets the settings of the update's turn, for requests of its own.</remarks>
    private sealed class Update(
        DynamoBucket<T> bucket, string key, Func<Versioned<T>, RequestSettings, ValueTask<bool>> condition, Func<T?, T> mutate,
        bool keepsTtl)
    {
        private readonly IDynamoClient _client = bucket._client;
        private readonly ClientClock _clock = ClientClock.Of(bucket._client);
        private readonly DynamoKey _key = bucket.Key(key);

        /// <param name="settings">Overrides of the bucket's options for each request.</param>
        /// <param name="maxTries">Includes the first try.</param>
        /// <param name="deadline">No further try starts after this time on the client's clock.</param>
        /// <param name="cancellation">Cancels the wait.</param>
        public async Task<UpdateOutcome<T>> RunAsync(
            RequestSettings? settings, int maxTries, TimeSpan deadline, CancellationToken cancellation)
        {
            var conflicts = new Conflicts(_clock, cancellation) { MaxTries = maxTries, Deadline = deadline };
            // In a linearizable bucket, only one update of a key can succeed at a time, and each other one costs a round.
            var update = _client is DynamoClient client && client.IsLinearizable(bucket.Name)
                ? client.InTurnAsync(_key, kind: null, TryUntilWrittenAsync, settings, cancellation)
                : TryUntilWrittenAsync(settings ?? RequestSettings.Default);
            return (await update.ConfigureAwait(false)).OrThrow();

            Task<DynamoResult<UpdateOutcome<T>>> TryUntilWrittenAsync(RequestSettings asked) =>
                conflicts.TryRunAsync(() => ReadAndPutAsync(asked, cancellation));
        }

        private async Task<DynamoResult<UpdateOutcome<T>>> ReadAndPutAsync(RequestSettings settings, CancellationToken cancellation)
        {
            var started = _clock.Now;
            var read = RequestSettings.Fresh(bucket.WithDemand(settings));
            var got = await _client.GetAsync(_key, read, cancellation).ConfigureAwait(false);
            var current = bucket.Resolved(key, got);
            if (!await condition(current, settings).ConfigureAwait(false))
                return new(new UpdateOutcome<T>(isWritten: false, current), null);
            if (WhyHides(got) is { } reason) throw new NotSupportedException($"{bucket.Subject(key)}: {reason}");
            var next = mutate(current.Value);
            var elapsed = _clock.Now - started;
            if (current.Ttl <= elapsed)
                return new(null, new DynamoConditionException("the value has expired since it was read", got.Context));
            var write = KeptMetadata.WithContent(settings, got.Metadata);
            write = KeptMetadata.WithExpiry(write, got, keepsTtl, elapsed);
            return await DynamoResult.OfAsync(PutAsync(next, got.Context, write, cancellation)).ConfigureAwait(false);
        }

        private string? WhyHides(GetResult got) => _client is DynamoClient { State: { } state }
            ? bucket.StoredNames?.WhyHides(IndexGeneration.DeclaredIn(state, bucket.Name), got.Values)
            : null;

        private async Task<UpdateOutcome<T>> PutAsync(
            T value, DynamoContext context, RequestSettings settings, CancellationToken cancellation)
        {
            var put = await bucket.PutIfUnchangedAsync(key, value, context, settings, cancellation).ConfigureAwait(false);
            var ttl = KeptMetadata.TtlAfter(settings, BucketTtl());
            return new(isWritten: true, new Versioned<T>(true, value, put.Context, 1) { Ttl = ttl });
        }

        private TimeSpan BucketTtl() => _client is DynamoClient { KnownDirectory: { } cluster }
            ? TimeSpan.FromMilliseconds(cluster.State.OptionsOf(bucket.Name, cluster.Defaults).TtlMs)
            : TimeSpan.Zero;
    }
}
