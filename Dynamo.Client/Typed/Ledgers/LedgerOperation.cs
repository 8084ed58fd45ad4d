using Dynamo.Core.Errors;

namespace Dynamo.Client.Typed;

/// <summary>One call of <see cref="DynamoLedger{T, TLine}.UpdateOnceAsync"/> (docs/decisions/linearizable.md#ledgers).</summary>
internal sealed class LedgerOperation<T, TLine>(
    DynamoLedger<T, TLine> ledger, string id, Func<T?, bool> condition, Func<T?, (T Document, TLine Line)> change,
    Func<TLine, bool> isSameRequest, CancellationToken cancellation)
    : DynamoBucket<T>.Operation(ledger.Documents, ledger.Key, $"the operation {id}")
{
    private readonly LedgerLines<TLine> _lines = ledger.Lines;

    // What the last get of the document, and the get of the line after it, have shown of the id.
    private bool _isInLog;
    private PendingLine? _pending;
    private GetResult? _stored;
    private Versioned<T>? _later;

    // The line of the latest attempt.
    private TLine? _line;

    public async Task<LedgerOutcome<T, TLine>> ApplyAsync(TimeSpan? retryFor)
    {
        var update = await RunAsync(retryFor, DynamoLedger<T, TLine>.Settings, keepsTtl: false, cancellation).ConfigureAwait(false);
        if (update.IsWritten)
        {
            // If this put fails, the line stays pending. Reads show it, and the next call writes it.
            var line = Attempt!.Log.Ledger!.Pending[^1];
            await DynamoResult.OfAsync(_lines.PutAsync(line, _stored!.Context, turn: null, cancellation)).ConfigureAwait(false);
            return new(OperationStatus.Applied, update.Current, hasLine: true, _line);
        }
        if (_pending is not null) return Repeated(update.Current, _lines.Decoded(_pending));
        if (!_stored!.IsFound)
            return new(_isInLog ? OperationStatus.AlreadyApplied : OperationStatus.Refused, update.Current, hasLine: false, default);
        return Repeated(_later!, _lines.Decoded(id, _stored));
    }

    protected override async ValueTask<bool> DecideAsync(Versioned<T> current, RequestSettings turn)
    {
        var log = ledger.LogToChange(current);
        var completing = DynamoResult.OfAsync(_lines.CompleteAsync(log, turn, cancellation));
        _pending = log.Pending.FirstOrDefault(line => line.Id == id);
        _isInLog = _pending is not null || log.Former.Contains(id, StringComparer.Ordinal);
        // Only now: an id that had left the log before the document's get has its line on a majority.
        if (_pending is null) _stored = await _lines.GetAsync(id, turn, cancellation).ConfigureAwait(false);
        var completed = await completing.ConfigureAwait(false);
        if (_pending is not null) return false;
        // The line may be younger than the first get, and the caller must see a document that has the operation.
        if (_stored!.IsFound) _later = await Bucket.GetAsync(Key, turn, cancellation).ConfigureAwait(false);
        if (_stored.IsFound || _isInLog) return false;
        // The earlier put may take effect after this get, so the condition must not refuse the operation now.
        if (IsInDoubt && Attempt!.IsUnchanged(current)) return true;
        IsInDoubt = false;
        if (log.IsClosed || !condition(current.Value)) return false;
        var (document, line) = change(current.Value);
        if (!isSameRequest(line))
            throw new InvalidOperationException($"isSameRequest rejects the line that the change of the operation {id} has made");
        Prepare(current, document, new(completed.OrThrow().With(_lines.Encoded(id, line))), ledger.Member);
        _line = line;
        return true;
    }

    private LedgerOutcome<T, TLine> Repeated(Versioned<T> current, TLine line) => isSameRequest(line)
        ? new(OperationStatus.AlreadyApplied, current, hasLine: true, line)
        : throw DynamoBadRequestException.Of(new(
            $"another request has used the id {id} on {Bucket.Subject(Key)}: this one was not applied", "operationId",
            Code: FailureCodes.OperationMismatch));
}
