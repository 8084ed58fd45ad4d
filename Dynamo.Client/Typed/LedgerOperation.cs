using Dynamo.Core.Errors;

namespace Dynamo.Client.Typed;

/// <summary>One call of <see cref="DynamoLedger{T, TLine}.UpdateOnceAsync"/> (docs/decisions/linearizable.md#ledgers).</summary>
internal sealed class LedgerOperation<T, TLine>(
    DynamoLedger<T, TLine> ledger, string id, Func<T?, bool> condition, Func<T?, (T Document, TLine Line)> change,
    Func<TLine, bool> isSameRequest, CancellationToken cancellation)
    : Operation<T>(ledger.Documents, ledger.Key, $"the operation {id}")
{
    // The collection that the last get of the document has named.
    private LedgerLines<TLine> _lines = null!;

    // What the last get of the document, and the get of the line after it, have shown of the id.
    private bool _isInLog;
    private PendingLine? _pending;
    private GetResult? _stored;
    private Versioned<T>? _later;

    // The line of the latest attempt.
    private TLine? _line;

    protected override object? Family => IsInDoubt ? null : (ledger.LinesBucket.Name, ledger.Member);

    public async Task<LedgerOutcome<T, TLine>> ApplyAsync(TimeSpan? retryFor)
    {
        var update = await RetryAsync(retryFor, cancellation).ConfigureAwait(false);
        if (update.IsWritten)
        {
            // If this put fails, the line stays pending. Reads show it, and the next call writes it.
            var line = Attempt!.Log.Pending[^1];
            await DynamoResult.OfAsync(_lines.PutAsync(line, _stored!.Context, turn: null, cancellation)).ConfigureAwait(false);
            return new(OperationStatus.Applied, update.Current, hasLine: true, _line);
        }
        if (_pending is not null) return Repeated(update.Current, _lines.Decoded(_pending));
        if (!_stored!.IsFound)
            return new(_isInLog ? OperationStatus.AlreadyApplied : OperationStatus.Refused, update.Current, hasLine: false, default);
        return Repeated(_later!, _lines.Decoded(id, _stored));
    }

    public override async Task PrepareAsync(UpdateRound<T> round)
    {
        var isFirst = round.Ledger is null;
        var shared = round.Ledger ??= ledger.BeginRound(round);
        _lines = ledger.LinesOf(shared.Log);
        var asking = AskForLineAsync(shared, round.Turn);
        // A second await of this task would continue on the thread pool, whose threads blocked callers may all hold.
        if (isFirst) await ((Task)shared.Written).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await asking.ConfigureAwait(false);
    }

    protected override Change<T>? Decide(Versioned<T> current, UpdateRound<T> round)
    {
        var log = ledger.LogOf(current);
        var read = round.Ledger!.Log;
        // An earlier operation of the round may have dropped the id, whose line was then written after this call's get.
        _pending = read.Pending.Concat(log.Pending).FirstOrDefault(line => line.Id == id);
        _isInLog = _pending is not null || read.Former.Contains(id, StringComparer.Ordinal);
        if (_isInLog || _stored!.IsFound) return null;
        // The earlier put may take effect after this get, so the condition must not refuse the operation now.
        if (IsInDoubt && Attempt!.IsUnchanged(current)) return Attempt.Change;
        IsInDoubt = false;
        if (log.IsClosed || !condition(current.Value)) return null;
        var (document, line) = change(current.Value);
        if (!isSameRequest(line))
            throw new InvalidOperationException($"isSameRequest rejects the line that the change of the operation {id} has made");
        if (round.Changes == 0) log = log.Without(round.Ledger.Written.GetAwaiter().GetResult());
        _line = line;
        return Prepare(round, document, log.With(_lines.Encoded(id, line)), ledger.Member);
    }

    private async Task AskForLineAsync(LedgerRound shared, RequestSettings turn)
    {
        if (!shared.HadLog) await ledger.RefuseOrphanedLinesAsync(shared.Log, turn, cancellation).ConfigureAwait(false);
        // Only now: an id that had left the log before the document's get has its line on a majority.
        _stored = await _lines.GetAsync(id, turn, cancellation).ConfigureAwait(false);
        // The line may be younger than the first get, and the caller must see a document that has the operation.
        if (_stored.IsFound) _later = await Bucket.GetAsync(Key, turn, cancellation).ConfigureAwait(false);
    }

    private LedgerOutcome<T, TLine> Repeated(Versioned<T> current, TLine line) => isSameRequest(line)
        ? new(OperationStatus.AlreadyApplied, current, hasLine: true, line)
        : throw DynamoBadRequestException.Of(new(
            $"another request has used the id {id} on {Bucket.Subject(Key)}: this one was not applied", "operationId",
            Code: FailureCodes.OperationMismatch));
}

/// <summary>What the operations of one round share, whatever the types of their lines.</summary>
/// <param name="Log">The log that the round has read, or that of a new ledger.</param>
/// <param name="HadLog">False: the document is missing, or has no log in either format.</param>
/// <param name="Written">Gives the ids of the log's lines that the round has written. It ends before any operation decides.</param>
internal sealed record LedgerRound(LedgerLog Log, bool HadLog, Task<HashSet<string>> Written);
