namespace Dynamo.Client.Typed;

/// <summary>One call of <see cref="DynamoLedger{T, TLine}.CloseAsync"/>.</summary>
internal sealed class LedgerClosing<T, TLine>(
    DynamoLedger<T, TLine> ledger, Func<T?, bool> condition, T closed, CancellationToken cancellation)
    : Operation<T>(ledger.Documents, ledger.Key, "the closing")
{
    private HashSet<string> _written = [];

    protected override object? Family => null;

    public async Task<bool> CloseAsync(TimeSpan? retryFor)
    {
        var update = await RetryAsync(retryFor, cancellation).ConfigureAwait(false);
        return ledger.LogOf(update.Current).IsClosed;
    }

    public override async Task PrepareAsync(UpdateRound<T> round)
    {
        var (log, hadLog, written) = ledger.BeginRound(round);
        _written = await written.ConfigureAwait(false);
        if (!hadLog) await ledger.RefuseOrphanedLinesAsync(log, round.Turn, cancellation).ConfigureAwait(false);
    }

    protected override Change<T>? Decide(Versioned<T> current, UpdateRound<T> round)
    {
        var log = ledger.LogOf(current);
        if (log.IsClosed) return null;
        if (IsInDoubt && Attempt!.IsUnchanged(current)) return Attempt.Change;
        IsInDoubt = false;
        if (!condition(current.Value)) return null;
        return Prepare(round, closed, log.Without(_written) with { IsClosed = true }, ledger.Member);
    }
}
