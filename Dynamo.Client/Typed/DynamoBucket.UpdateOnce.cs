namespace Dynamo.Client.Typed;

public sealed partial class DynamoBucket<T>
{
    /// <summary>
    /// As <see cref="UpdateIfAsync"/>, but applies an operation at most once, and retries through outages and unknown
    /// outcomes. It requires a linearizable bucket. By default, an existing value keeps its expiry.
    /// </summary>
    /// <remarks>
    /// A later call with the same id is recognised only while the document's <see cref="OperationLog"/> remembers the
    /// id. An overwrite, a delete or a program that does not know the member erases that log.
    /// See docs/use/repeatable-updates.md.
    /// </remarks>
    /// <param name="key">At least 1 byte of UTF-8.</param>
    /// <param name="operationId">Not empty. It is unique among the key's operations, and the same in each repetition.</param>
    /// <param name="log">Gets and sets the document's log.</param>
    /// <param name="condition">Gets the value, or the default when there is none. False refuses the operation.</param>
    /// <param name="change">Gets a value that met the condition, and returns the next one. It may run several times.</param>
    /// <param name="retryFor">
    /// No retry after a failure or a lost race starts later than this, and a running one ends by its timeouts. Null: one
    /// minute.
    /// </param>
    /// <param name="settings">Overrides of the bucket's options for each request. A TTL needs <paramref name="keepsTtl"/>.</param>
    /// <param name="cancellation">Cancels the wait; the operation may still take effect.</param>
    /// <param name="keepsTtl">
    /// True: an existing value keeps its expiry, and a TTL applies only to a new one. False: the expiry changes as in
    /// <see cref="UpdateAsync"/>. Null: as true, but the settings may name no TTL.
    /// </param>
    /// <exception cref="ArgumentException">The settings name a TTL, and <paramref name="keepsTtl"/> is null.</exception>
    /// <exception cref="DynamoOutcomeUnknownException">The log cannot show the outcome. Do not repeat.</exception>
    /// <exception cref="DynamoException">
    /// The time is over, or a request was rejected. Repeat the call with the same id while the log would remember it.
    /// </exception>
    /// <exception cref="NotSupportedException">The stored document would lack the log.</exception>
    public async Task<OperationOutcome<T>> UpdateOnceAsync(
        string key, string operationId, OperationLogMember<T> log, Func<T?, bool> condition, Func<T?, T> change,
        TimeSpan? retryFor = null, RequestSettings? settings = null, CancellationToken cancellation = default,
        bool? keepsTtl = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(operationId);
        ArgumentNullException.ThrowIfNull(log);
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(change);
        var limit = retryFor ?? TimeSpan.FromMinutes(1);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(retryFor));
        if (settings?.Ttl is not null && keepsTtl is null)
        {
            throw new ArgumentException(
                "the settings name a TTL: pass keepsTtl: false to apply it, or keepsTtl: true to apply it only to a new value",
                nameof(keepsTtl));
        }
        var operation = new Operation(RequireLinearizable(), key, operationId, log, condition, change);
        return await operation.RunAsync(limit, settings, keepsTtl ?? true, cancellation).ConfigureAwait(false);
    }

    /// <summary>One call of <see cref="UpdateOnceAsync"/>.</summary>
    private sealed class Operation(
        DynamoBucket<T> bucket, string key, string id, OperationLogMember<T> member, Func<T?, bool> condition,
        Func<T?, T> change)
    {
        // TimeSpan.MaxValue would overflow the deadline.
        private static readonly TimeSpan Endless = TimeSpan.MaxValue / 2;
        private readonly ClientClock _clock = ClientClock.Of(bucket._client);

        // The latest put, and whether it may have taken effect or may still do so.
        private OperationAttempt<T>? _attempt;
        private bool _isInDoubt;

        // Whether a get has lacked the id, and the log of the latest such get.
        private bool _hasRead;
        private OperationLog? _readLog;

        // Why the last get has led to no put.
        private bool _wasApplied;
        private string? _whyUnknown;

        private string Unknown => $"the outcome of the operation {id} on {bucket.Subject(key)} is unknown";

        public async Task<OperationOutcome<T>> RunAsync(
            TimeSpan retryFor, RequestSettings? settings, bool keepsTtl, CancellationToken cancellation)
        {
            var retry = new Retry(_clock, cancellation) { Limit = retryFor };
            var deadline = _clock.Now + (retryFor < Endless ? retryFor : Endless);
            var tries = new Update(bucket, key, PreparePut, _ => _attempt!.Value, keepsTtl);
            UpdateOutcome<T> update;
            try
            {
                update = await retry.RunAsync(() => UpdateAsync(tries, settings, deadline, cancellation)).ConfigureAwait(false);
            }
            catch (DynamoException e) when (_isInDoubt && e is not DynamoReplicationException)
            {
                throw UnfinishedCall.Failure(Unknown, e);
            }
            if (_whyUnknown is not null) throw new DynamoOutcomeUnknownException($"{Unknown}: {_whyUnknown}");
            if (update.IsWritten) return new(OperationStatus.Applied, update.Current);
            return new(_wasApplied ? OperationStatus.AlreadyApplied : OperationStatus.Refused, update.Current);
        }

        // Lost races keep the key's turn, so that few operations pass between two gets.
        private async Task<UpdateOutcome<T>> UpdateAsync(
            Update tries, RequestSettings? settings, TimeSpan deadline, CancellationToken cancellation)
        {
            try
            {
                return await tries.RunAsync(settings, maxTries: int.MaxValue, deadline, cancellation).ConfigureAwait(false);
            }
            catch (DynamoException e) when (e.MayHaveTakenEffect)
            {
                _isInDoubt = true;
                throw;
            }
        }

        /// <returns>False: the call ends without a further put.</returns>
        private bool PreparePut(Versioned<T> current)
        {
            var log = current.IsFound ? member.Get(current.Value) : null;
            _wasApplied = log is not null && log.Has(id);
            if (_wasApplied) return false;
            if (_isInDoubt)
            {
                // The earlier put may take effect after this get, so the condition must not refuse the operation now.
                if (_attempt!.IsUnchanged(current, _clock.Now, member.TombstoneGrace)) return true;
                _whyUnknown = _attempt.WhyUnknown(current.IsFound, log);
                if (_whyUnknown is not null) return false;
                _isInDoubt = false;
            }
            // Another call with the same id may have applied the operation since the last get.
            _whyUnknown = _hasRead ? log?.WhyForgotten(since: _readLog) : null;
            if (_whyUnknown is not null) return false;
            _hasRead = true;
            _readLog = log;
            if (!condition(current.Value)) return false;
            var nextLog = (log ?? NewLog()).With(id, member.Remembers);
            var next = member.Set(change(current.Value), nextLog);
            RequireStored(next, nextLog);
            _attempt = new(current, next, nextLog, _clock.Now);
            return true;
        }

        private OperationLog NewLog()
        {
            var random = bucket._client is DynamoClient client ? client.NextWriteId() : (ulong)Random.Shared.NextInt64();
            return new($"{random:x16}", count: 0, latest: []);
        }

        // Without the log, every repetition would apply the change again.
        private void RequireStored(T value, OperationLog log)
        {
            var stored = member.Get(bucket._codec.Decode(bucket.Encoded(value)));
            if (stored is not null && stored.Id == log.Id && stored.Count == log.Count && stored.Has(id)) return;
            throw new NotSupportedException(
                $"the write would lose the operation log of {bucket.Subject(key)}: the OperationLogMember must get and "
                + "set one member, and the codec must store that member");
        }
    }
}
