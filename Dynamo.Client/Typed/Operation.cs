using Dynamo.Client.Bulk;
using Dynamo.Client.Timing;

namespace Dynamo.Client.Typed;

/// <summary>An update with an operation log, which goes on through outages and unknown outcomes.</summary>
/// <param name="bucket">Requires the option linearizable.</param>
/// <param name="key">The document's key.</param>
/// <param name="name">Names the operation in messages.</param>
internal abstract class Operation<T>(DynamoBucket<T> bucket, string key, string name) : Update<T>(bucket, key)
{
    // TimeSpan.MaxValue would overflow the deadline.
    private static readonly TimeSpan Endless = TimeSpan.MaxValue / 2;

    /// <summary>The latest change.</summary>
    protected OperationAttempt<T>? Attempt { get; private set; }

    /// <summary>Whether its put may have taken effect, or may still do so. The operation then shares no round.</summary>
    protected bool IsInDoubt { get; set; }

    public override void OnUnknownOutcome() => IsInDoubt = true;

    /// <summary>Makes the next <see cref="Attempt"/>.</summary>
    /// <exception cref="NotSupportedException">The stored document would lack the log.</exception>
    protected Change<T> Prepare(UpdateRound<T> round, T value, LedgerLog ledger, LogAccess<T> member)
    {
        var log = new OperationLog(ledger);
        var next = member.Set(value, log);
        var change = new Change<T>(next, Bucket.Encoded(next));
        // Without the log, every repetition would apply the change again.
        if (!log.Equals(member.Get(Bucket.Decoded(change.Bytes))))
        {
            throw new NotSupportedException(
                $"the write would lose the operation log of {Bucket.Subject(Key)}: its two functions must get and "
                + "set one member, and the codec must store that member with System.Text.Json");
        }
        Attempt = new(round.Read, change, ledger);
        return change;
    }

    protected async Task<UpdateOutcome<T>> RetryAsync(TimeSpan? retryFor, CancellationToken cancellation)
    {
        var limit = retryFor ?? TimeSpan.FromMinutes(1);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(retryFor));
        var retry = new Retry(Clock, cancellation) { Limit = limit };
        // Lost races keep the key's turn, so that few operations pass between two gets.
        var conflicts = new Conflicts(Clock, cancellation)
        {
            MaxTries = int.MaxValue,
            Deadline = Clock.Now + (limit < Endless ? limit : Endless),
        };
        try
        {
            return await retry.RunAsync(() => RunAsync(RequestSettings.Permanent, keepsTtl: false, conflicts, cancellation))
                .ConfigureAwait(false);
        }
        catch (DynamoException e) when (IsInDoubt && e is not DynamoReplicationException)
        {
            throw UnfinishedCall.Failure($"the outcome of {name} on {Bucket.Subject(Key)} is unknown", e);
        }
    }
}
