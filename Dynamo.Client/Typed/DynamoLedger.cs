using System.Runtime.CompilerServices;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Typed;

/// <summary>
/// A document and its ledger, which change together and exactly once. Made by <see cref="DynamoBucket{T}.Ledger"/>.
/// </summary>
/// <remarks>An overwrite, a delete or a restore of either ends that promise. See docs/use/ledger.md.</remarks>
/// <typeparam name="T">The type of the document.</typeparam>
/// <typeparam name="TLine">The type of the lines.</typeparam>
public sealed class DynamoLedger<T, TLine>
{
    internal DynamoLedger(DynamoBucket<T> documents, string key, DynamoBucket<TLine> lines, LogAccess<T> member)
    {
        Documents = documents;
        Key = key;
        LinesBucket = lines;
        Member = member;
    }

    internal DynamoBucket<T> Documents { get; }

    internal string Key { get; }

    internal DynamoBucket<TLine> LinesBucket { get; }

    internal LogAccess<T> Member { get; }

    /// <summary>
    /// Changes the document and adds a line, unless an operation with this id has ever done so. It retries through
    /// outages and unknown outcomes.
    /// </summary>
    /// <param name="operationId">Not empty. It is unique among the document's operations, and the same in each repetition.</param>
    /// <param name="condition">Gets the document, or the default when there is none. False refuses the operation.</param>
    /// <param name="change">Returns the next document and the operation's line. It may run several times.</param>
    /// <param name="isSameRequest">Gets the line that is stored under the id, and says whether it is of this request.</param>
    /// <param name="retryFor">No retry starts later than this. Null: one minute.</param>
    /// <param name="cancellation">Cancels the wait; the operation may still take effect.</param>
    /// <exception cref="DynamoBadRequestException">
    /// Another request has used the id (code operation-mismatch). Or the document has an expiry, has its lines in another
    /// bucket, or has lost its log. Or the lines of a new ledger would be in a linearizable bucket.
    /// </exception>
    /// <exception cref="DynamoException">The time is over. It is always safe to repeat the call with the same id.</exception>
    /// <exception cref="NotSupportedException">The stored document would lack the log.</exception>
    public async Task<LedgerOutcome<T, TLine>> UpdateOnceAsync(
        string operationId, Func<T?, bool> condition, Func<T?, (T Document, TLine Line)> change, Func<TLine, bool> isSameRequest,
        TimeSpan? retryFor = null, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(operationId);
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(isSameRequest);
        var operation = new LedgerOperation<T, TLine>(this, operationId, condition, change, isSameRequest, cancellation);
        return await operation.ApplyAsync(retryFor).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads the lines in the order of their ids, and writes nothing. They include every operation that the document had
    /// when the read began, and may include later ones.
    /// </summary>
    /// <param name="select">Adds bounds, a direction or a limit to the query of all lines; null: all are read.</param>
    /// <param name="cancellation">Ends the read.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async IAsyncEnumerable<LedgerLine<TLine>> ReadAsync(
        Func<DynamoQuery, DynamoQuery>? select = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        // The document comes first: a line that has left its log by then is on a majority.
        var document = await Documents.GetAsync(Key, RequestSettings.Permanent, cancellation).ConfigureAwait(false);
        var log = LogOf(document);
        var lines = LinesOf(log);
        var query = lines.Items.QueryOf(select);
        if (Member.Of(document) is null) await RefuseOrphanedLinesAsync(log, turn: null, cancellation).ConfigureAwait(false);
        var merged = MergeAsync(log, lines, query, cancellation);
        if (query.Limit is { } limit) merged = merged.Take(limit);
        await foreach (var line in merged.ConfigureAwait(false)) yield return line;
    }

    /// <summary>Compares the document's count of operations with its lines, as after a restore. It writes nothing.</summary>
    /// <remarks>
    /// With more lines than operations, the document lacks changes whose ids count as applied. With fewer, an id could be
    /// applied again. A closed ledger whose lines were erased, or one that was converted from a plain log, rightly has fewer.
    /// </remarks>
    /// <param name="cancellation">Ends the read.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<LedgerCheck> CheckAsync(CancellationToken cancellation = default)
    {
        var first = LogOf(await Documents.GetAsync(Key, RequestSettings.Permanent, cancellation).ConfigureAwait(false));
        var pending = first.Pending.Select(line => DynamoSortKey.FromText(line.Id)).ToHashSet();
        var stored = LinesOf(first).Items.QueryAsync(all => all with { ErrorsPerItem = true }, RequestSettings.Majority, cancellation);
        var lines = pending.Count + await stored.LongCountAsync(item => !pending.Contains(item.Sort), cancellation).ConfigureAwait(false);
        // The lines may include any of the operations that were applied meanwhile.
        var last = LogOf(await Documents.GetAsync(Key, RequestSettings.Permanent, cancellation).ConfigureAwait(false));
        return new(Math.Max(first.Count, Math.Min(lines, last.Count)), lines);
    }

    /// <summary>
    /// Deletes the document for good: writes its pending lines, and replaces it by one that refuses every new operation.
    /// The lines stay. A key without a value would let a delayed call create the document again.
    /// </summary>
    /// <param name="condition">Gets the document, or the default when there is none. False keeps the document.</param>
    /// <param name="closed">The document that remains, such as an empty one. The call sets its log.</param>
    /// <param name="retryFor">No retry starts later than this. Null: one minute.</param>
    /// <param name="cancellation">Cancels the wait; the document may still be closed.</param>
    /// <returns>True: this call or an earlier one has closed the document.</returns>
    /// <exception cref="DynamoException">The time is over, or a request was rejected. It is safe to repeat the call.</exception>
    public async Task<bool> CloseAsync(
        Func<T?, bool> condition, T closed, TimeSpan? retryFor = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(closed);
        return await new LedgerClosing<T, TLine>(this, condition, closed, cancellation).CloseAsync(retryFor).ConfigureAwait(false);
    }

    /// <summary>A stored ledger keeps its collection, whatever that is called.</summary>
    internal LedgerLog LogOf(Versioned<T> document)
    {
        var log = Member.Of(document);
        return log?.Ledger ?? LedgerLog.Converted(log, LedgerName.Of(LinesBucket.Name, Documents.Key(Key)));
    }

    /// <summary>Starts to write the pending lines of the document that a round has read.</summary>
    /// <exception cref="DynamoBadRequestException">The document expires, or a new ledger's bucket is linearizable.</exception>
    internal LedgerRound BeginRound(UpdateRound<T> round)
    {
        var document = Documents.Resolved(Key, round.Read);
        if (document.Ttl is not null)
            throw Refusal("ttl", "expires, and would take its pending lines with it: first update it with the TTL never");
        if (Member.Of(document)?.Ledger is null && LinesBucket.IsLinearizable)
        {
            throw Refusal(
                "lines", $"cannot keep its lines in {LinesBucket.Name}, which is linearizable: pass an ordinary bucket to Ledger()");
        }
        var log = LogOf(document);
        return new(log, HadLog: Member.Of(document) is not null, LinesOf(log).CompleteAsync(log, round.Turn));
    }

    /// <exception cref="DynamoBadRequestException">The log names another bucket.</exception>
    internal LedgerLines<TLine> LinesOf(LedgerLog log) => LedgerName.CollectionIn(LinesBucket.Name, log.Name) is { } key
        ? new(LinesBucket.Collection(key))
        : throw Refusal("ledger", $"has its ledger in {log.Name}: pass that bucket to Ledger(), and not {LinesBucket.Name}");

    /// <summary>Call for a document without a log. Lines in its collection would pass for its operations.</summary>
    /// <param name="log">The log that the document would get.</param>
    /// <param name="turn">The settings of the document's turn. Null: the requests are outside of it.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    internal async Task RefuseOrphanedLinesAsync(LedgerLog log, RequestSettings? turn, CancellationToken cancellation)
    {
        if (!await LinesOf(log).AnyAsync(turn, cancellation).ConfigureAwait(false)) return;
        // Another caller may have made the first operation meanwhile.
        var later = await Documents.GetAsync(Key, turn ?? RequestSettings.Permanent, cancellation).ConfigureAwait(false);
        if (Member.Of(later)?.Ledger?.Name == log.Name) return;
        throw Refusal(
            "ledger",
            $"has no operation log, but {log.Name} has lines, as after an overwrite or a delete: "
            + "restore the document, or erase the lines");
    }

    private DynamoBadRequestException Refusal(string field, string reason) =>
        DynamoBadRequestException.Of(new($"{Documents.Subject(Key)} {reason}", field, Code: FailureCodes.Unsupported));

    private static async IAsyncEnumerable<LedgerLine<TLine>> MergeAsync(
        LedgerLog log, LedgerLines<TLine> lines, DynamoQuery query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var range = query.ToRange();
        var sign = query.Descending ? -1 : 1;
        var order = Comparer<DynamoSortKey>.Create((a, b) => sign * a.Bytes.Span.SequenceCompareTo(b.Bytes.Span));
        var pending = new Queue<PendingLine>(log.Pending
            .Where(line => range.Contains(DynamoSortKey.FromText(line.Id).Bytes.Span))
            .OrderBy(line => DynamoSortKey.FromText(line.Id), order));
        var items = lines.Items.QueryAsync(_ => query with { BoundsAreText = true }, RequestSettings.Majority, cancellation);
        await foreach (var item in items.ConfigureAwait(false))
        {
            while (pending.TryPeek(out var line) && order.Compare(line.Id, item.Sort) <= 0)
            {
                pending.Dequeue();
                if (line.Id != item.Sort) yield return new(line.Id, lines.Decoded(line));
            }
            yield return new(item.Sort.ToString(), item.Value);
        }
        foreach (var line in pending) yield return new(line.Id, lines.Decoded(line));
    }
}
