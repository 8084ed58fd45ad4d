namespace Dynamo.Client.Typed;

/// <summary>One call of <see cref="DynamoLedger{T, TLine}.CloseAsync"/>.</summary>
internal sealed class LedgerClosing<T, TLine>(
    DynamoLedger<T, TLine> ledger, Func<T?, bool> condition, T closed, CancellationToken cancellation)
    : DynamoBucket<T>.Operation(ledger.Documents, ledger.Key, "the closing")
{
    public async Task<bool> CloseAsync(TimeSpan? retryFor)
    {
        var update = await RunAsync(retryFor, DynamoLedger<T, TLine>.Settings, keepsTtl: false, cancellation).ConfigureAwait(false);
        return ledger.LogOf(update.Current).IsClosed;
    }

    protected override async ValueTask<bool> DecideAsync(Versioned<T> current, RequestSettings turn)
    {
        var log = ledger.LogToChange(current);
        if (log.IsClosed) return false;
        if (IsInDoubt && Attempt!.IsUnchanged(current)) return true;
        IsInDoubt = false;
        if (!condition(current.Value)) return false;
        var completed = await ledger.Lines.CompleteAsync(log, turn, cancellation).ConfigureAwait(false);
        Prepare(current, closed, new(completed with { IsClosed = true }), ledger.Member);
        return true;
    }
}
