using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Appends the events of one incarnation of an actor. Its calls must not overlap.</summary>
/// <param name="log">The log.</param>
/// <param name="recovered">The sequence number before the incarnation's first event.</param>
/// <param name="recoveredHead">The head that its recovery has read, if it is at hand.</param>
internal sealed class Writer(EventLog log, long recovered, StoredHead? recoveredHead = null)
{
    // A replay looks back by the longest span of a batch.
    private const long MaxSpan = 1 << 20;

    // Null until the writer has an epoch.
    private Head? _head;
    private bool _hasFailed;

    // The last sequence number that a majority holds.
    private long _stored = recovered;

    /// <summary>Takes an epoch before the first append would, and returns it.</summary>
    public async Task<long> ClaimAsync() => (_head ??= await NewClaimAsync().ConfigureAwait(false)).Claim.Epoch;

    /// <summary>Stores one batch for each append. Once it has succeeded, no new writer can supersede them.</summary>
    public async Task AppendAsync(IReadOnlyList<Append> appends, CancellationToken cancellation)
    {
        // An epoch must never store two batches with one number.
        if (_hasFailed) throw new WriterConflictException(log.Id, "an earlier write has failed");
        _hasFailed = true;
        cancellation.ThrowIfCancellationRequested();
        _head ??= await NewClaimAsync().ConfigureAwait(false);
        var batches = BatchesOf(appends, _head.Claim.Epoch);
        var head = batches.Aggregate(_head, (covering, batch) => covering.Covering(batch));
        if (head != _head) await log.MergeHeadAsync(head).ConfigureAwait(false);
        var puts = batches is [var only] ? log.PutAsync(only)
            : Concurrently.ForEachAsync(batches, Records.Window, batch => log.PutAsync(batch), cancellation);
        await puts.ConfigureAwait(false);
        _head = await CheckAsync(head).ConfigureAwait(false);
        _stored = batches[^1].Last;
        _hasFailed = false;
    }

    private List<Batch> BatchesOf(IReadOnlyList<Append> appends, long epoch)
    {
        var (batches, previous) = (new List<Batch>(appends.Count), _stored);
        foreach (var (first, last, events) in appends)
        {
            if (first <= previous) throw Logged($"the sequence number {first} is already used");
            if (last - previous > MaxSpan)
            {
                throw new InvalidOperationException(
                    $"'{log.Id}' jumps from sequence number {previous} to {last}: the limit is {MaxSpan} per write");
            }
            batches.Add(new(epoch, previous + 1, last, _stored, events));
            previous = last;
        }
        return batches;
    }

    private async Task<Head> NewClaimAsync()
    {
        var head = await log.ClaimAsync(_stored, recoveredHead).ConfigureAwait(false)
            ?? throw Logged($"another writer, or a write that had failed, has added events after {_stored}");
        _stored = head.Claim.After;
        return head;
    }

    // Must begin after the puts: a claimant whose round it misses then finds the batches.
    private async Task<Head> CheckAsync(Head own)
    {
        var head = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        if (head.Promised == own.Promised) return own;
        head = (await log.ConfirmAsync().ConfigureAwait(false)).Stored.Head;
        return head.Claim.Epoch == own.Claim.Epoch ? own with { Promised = head.Promised, Proposer = head.Proposer }
            : throw Logged($"another writer has taken over, and this one's events after {_stored} may not be replayed");
    }

    private WriterConflictException Logged(string reason)
    {
        var conflict = new WriterConflictException(log.Id, reason);
        log.Records.Warn(conflict.Message);
        return conflict;
    }
}
