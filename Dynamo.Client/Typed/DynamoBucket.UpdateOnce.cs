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
    /// <exception cref="DynamoBadRequestException">The document has a <see cref="Ledger"/>.</exception>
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
        if (settings?.Ttl is not null && keepsTtl is null)
        {
            throw new ArgumentException(
                "the settings name a TTL: pass keepsTtl: false to apply it, or keepsTtl: true to apply it only to a new value",
                nameof(keepsTtl));
        }
        var operation = new LoggedOperation<T>(RequireLinearizable(), key, operationId, log, condition, change);
        return await operation.ApplyAsync(retryFor, settings, keepsTtl ?? true, cancellation).ConfigureAwait(false);
    }

    /// <summary>A document with a ledger, whose <c>UpdateOnceAsync</c> changes both together and exactly once.</summary>
    /// <remarks>It sends no request, and may be called for each operation. See docs/use/repeatable-updates.md.</remarks>
    /// <param name="key">The document's key. The bucket must be linearizable.</param>
    /// <param name="lines">A collection in an ordinary bucket, which holds nothing but this document's lines.</param>
    /// <param name="getLog">Returns a document's log, or null if it has none yet.</param>
    /// <param name="setLog">Returns the document with the given log.</param>
    /// <typeparam name="TLine">The type of the lines.</typeparam>
    public DynamoLedger<T, TLine> Ledger<TLine>(
        string key, DynamoCollection<TLine> lines, Func<T, OperationLog?> getLog, Func<T, OperationLog, T> setLog) =>
        new(RequireLinearizable(), NotNull.Of(key), NotNull.Of(lines), new(NotNull.Of(getLog), NotNull.Of(setLog)));
}
