using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>An atomic write, with its encoded <see cref="EventList"/>.</summary>
internal readonly record struct Append(long First, long Last, byte[] Events);

/// <summary>Appends the events of one incarnation of an actor. Its calls must not overlap.</summary>
/// <param name="log">The log.</param>
/// <param name="recovered">The sequence number before the incarnation's first event.</param>
/// <param name="checkInterval">The time for which it writes without checking that it still owns the log.</param>
internal sealed class Writer(EventLog log, long recovered, TimeSpan checkInterval)
{
    // A replay looks back by the longest span of a batch.
    private const long MaxSpan = 1 << 20;

    // Null until the writer has an epoch.
    private Head? _head;
    private TimeSpan? _checkedAt;
    private bool _hasFailed;

    // The last sequence number that a majority holds, and the last that no new writer can supersede.
    private long _stored = recovered;
    private long _final = recovered;

    public void CheckNextWrite() => _checkedAt = null;

    public async Task AppendAsync(IReadOnlyList<Append> appends, CancellationToken cancellation)
    {
        // An epoch must never store two batches with one number.
        if (_hasFailed) throw new WriterConflictException(log.Id, "an earlier write has failed");
        _hasFailed = true;
        foreach (var some in appends.Chunk(Records.Window))
        {
            cancellation.ThrowIfCancellationRequested();
            _head ??= await ClaimAsync().ConfigureAwait(false);
            var window = BatchesOf(some, _head.Claim.Epoch);
            var head = window.Aggregate(_head, (covering, batch) => covering.Covering(batch));
            if (head != _head) await log.MergeHeadAsync(head).ConfigureAwait(false);
            Task puts = window is [var only] ? log.PutAsync(only) : Task.WhenAll(window.Select(b => log.PutAsync(b)));
            await puts.ConfigureAwait(false);
            (_head, _stored) = (head, window[^1].Last);
        }
        var isDue = _checkedAt is not { } at || log.Records.Now - at >= checkInterval;
        if (isDue && !await IsOwnerAsync().ConfigureAwait(false)) throw Replaced();
        _hasFailed = false;
    }

    /// <summary>Throws if this writer's state at a sequence number may hold events that no replay yields.</summary>
    public async Task RequireFinalAsync(long sequenceNr)
    {
        if (sequenceNr > _stored || sequenceNr <= _final || await IsOwnerAsync().ConfigureAwait(false)) return;
        var (_, highest) = await log.ConfirmAsync().ConfigureAwait(false);
        await foreach (var page in log.ReplayAsync(sequenceNr, Math.Min(sequenceNr, highest)).ConfigureAwait(false))
            if (page.Batches.Exists(batch => batch.Epoch == _head!.Claim.Epoch)) return;
        throw Replaced();
    }

    private List<Batch> BatchesOf(Append[] appends, long epoch)
    {
        var (window, previous) = (new List<Batch>(appends.Length), _stored);
        foreach (var (first, last, events) in appends)
        {
            if (first <= previous) throw Logged($"the sequence number {first} is already used");
            if (last - previous > MaxSpan)
            {
                throw new InvalidOperationException(
                    $"'{log.Id}' jumps from sequence number {previous} to {last}: the limit is {MaxSpan} per write");
            }
            window.Add(new(epoch, previous + 1, last, _stored, events));
            previous = last;
        }
        return window;
    }

    private async Task<Head> ClaimAsync()
    {
        var head = await log.ClaimAsync(_stored).ConfigureAwait(false)
            ?? throw Logged($"another writer, or a write that had failed, has added events after {_stored}");
        _stored = _final = head.Claim.After;
        return head;
    }

    private async Task<bool> IsOwnerAsync()
    {
        var began = log.Records.Now;
        var (head, _) = await log.GetHeadAsync().ConfigureAwait(false);
        if (head.Promised != _head!.Promised) (head, _) = await log.ConfirmAsync().ConfigureAwait(false);
        var isOwner = head.Claim.Epoch == _head.Claim.Epoch;
        if (isOwner) (_head, _final) = (_head with { Promised = head.Promised, Proposer = head.Proposer }, _stored);
        _checkedAt = isOwner ? began : null;
        return isOwner;
    }

    private WriterConflictException Replaced() =>
        Logged($"another writer has taken over, and this one's events after {_final} may not be replayed");

    private WriterConflictException Logged(string reason)
    {
        var conflict = new WriterConflictException(log.Id, reason);
        log.Records.Warn(conflict.Message);
        return conflict;
    }
}
