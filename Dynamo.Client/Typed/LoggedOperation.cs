using System.Runtime.CompilerServices;

namespace Dynamo.Client.Typed;

/// <summary>One call of <see cref="DynamoBucket{T}.UpdateOnceAsync"/>, which has only the log to recognise its id.</summary>
internal sealed class LoggedOperation<T>(
    DynamoBucket<T> bucket, string key, string id, OperationLogMember<T> member, Func<T?, bool> condition, Func<T?, T> change)
    : Operation<T>(bucket, key, $"the operation {id}")
{
    // Whether a get has lacked the id, and the log of the latest such get.
    private bool _hasRead;
    private OperationLog? _readLog;

    // Why the last get has led to no put.
    private bool _wasApplied;
    private string? _whyUnknown;

    protected override object? Family => IsInDoubt ? null : member.Access;

    public async Task<OperationOutcome<T>> ApplyAsync(
        TimeSpan? retryFor, RequestSettings? settings, bool keepsTtl, CancellationToken cancellation)
    {
        var update = await RetryAsync(retryFor, settings, keepsTtl, cancellation).ConfigureAwait(false);
        if (_whyUnknown is not null) throw new DynamoOutcomeUnknownException($"{Unknown}: {_whyUnknown}");
        if (update.IsWritten) return new(OperationStatus.Applied, update.Current);
        return new(_wasApplied ? OperationStatus.AlreadyApplied : OperationStatus.Refused, update.Current);
    }

    protected override Change<T>? Decide(Versioned<T> current, UpdateRound<T> round)
    {
        var log = member.Access.Of(current);
        // The round's earlier changes may never be stored, and may have pushed ids out of the log.
        var read = ((StrongBox<OperationLog?>)(round.Shared ??= new StrongBox<OperationLog?>(log))).Value;
        _wasApplied = read?.Has(id) == true || log?.Has(id) == true;
        if (_wasApplied) return null;
        if (log?.Ledger is { } ledger) throw ledger.Refusal(Bucket.Subject(Key));
        if (IsInDoubt)
        {
            // The earlier put may take effect after this get, so the condition must not refuse the operation now.
            if (Attempt!.IsUnchanged(current, Clock.Now, member.TombstoneGrace)) return Attempt.Change;
            _whyUnknown = Attempt.WhyUnknown(current.IsFound, log);
            if (_whyUnknown is not null) return null;
            IsInDoubt = false;
        }
        // Another call with the same id may have applied the operation since the last get.
        _whyUnknown = _hasRead ? read?.WhyForgotten(since: _readLog) : null;
        if (_whyUnknown is not null) return null;
        _hasRead = true;
        _readLog = read;
        if (!condition(current.Value)) return null;
        log ??= new($"{DynamoClient.NewIdOf(Bucket.Client):x16}", count: 0, latest: []);
        return Prepare(round, change(current.Value), log.With(id, member.Remembers), member.Access);
    }
}
