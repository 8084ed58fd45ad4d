using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Decides who writes a log, by Paxos on its head (docs/decisions/persistence.md). A new writer begins a round and then
/// reads the tail, while everyone else stores the tail and then looks for a new round. So one sees the other.
/// </summary>
internal static class Ownership
{
    private const int MaxAttempts = 12;

    // A reader gives an open round this many back-offs to end, before it takes the proposer for dead.
    private const int Patience = 3;

    /// <summary>Finds the highest sequence number, and makes all events up to it final. It replaces no writer.</summary>
    /// <param name="log">The log.</param>
    /// <param name="known">If the log ends here or earlier, nothing is written, and the result is not final.</param>
    public static async Task<(Head Head, long Highest)> ConfirmAsync(this EventLog log, long known = -1)
    {
        for (var attempt = 0; ; await log.BackOffAsync(attempt++).ConfigureAwait(false))
        {
            var (head, context) = await log.GetHeadAsync().ConfigureAwait(false);
            if (head.Promised == 0) return (head, 0);
            if (head.HasOpenRound)
            {
                if (attempt >= Patience) await log.TryRoundAsync(position: null).ConfigureAwait(false);
                continue;
            }
            var tail = await Tail.FindAsync(log, head).ConfigureAwait(false);
            if (tail.Highest > known)
            {
                var writeBack = tail.TryWriteBackAsync();
                await Task.WhenAll(writeBack, log.PutHeadAsync(head, context)).ConfigureAwait(false);
                if (!await writeBack.ConfigureAwait(false)) continue;
            }
            if (!await log.IsCurrentAsync(head, tail).ConfigureAwait(false)) continue;
            if (tail.Highest > known) log.WarnOf(tail.Superseded);
            return (head, tail.Highest);
        }
    }

    /// <summary>Takes a new epoch for a writer that knows the events up to a position.</summary>
    /// <returns>The head with its claim; null: the log has later events, and keeps its writer.</returns>
    public static async Task<Head?> ClaimAsync(this EventLog log, long position)
    {
        for (var attempt = 0; ; await log.BackOffAsync(attempt++).ConfigureAwait(false))
        {
            if (await log.TryRoundAsync(position).ConfigureAwait(false) is { } head)
                return head.Claim.Epoch == head.Accepted ? head : null;
        }
    }

    /// <summary>Hides the events up to a sequence number, but no future ones.</summary>
    /// <returns>The number up to which batches may now be purged.</returns>
    public static async Task<long> DeleteAsync(this EventLog log, long to)
    {
        var (head, highest) = await log.ConfirmAsync().ConfigureAwait(false);
        to = Math.Min(to, highest);
        if (to > head.DeletedTo) await log.MergeHeadAsync(new() { DeletedTo = to }).ConfigureAwait(false);
        return Math.Max(to, head.DeletedTo);
    }

    // Without a position, the round keeps the claim that it finds. Returns null if another round has interfered.
    private static async Task<Head?> TryRoundAsync(this EventLog log, long? position)
    {
        var (head, context) = await log.GetHeadAsync().ConfigureAwait(false);
        if (head.Promised == 0)
            await log.Records.PutAsync(log.Records.Layout.Id(log.Id), default, default).ConfigureAwait(false);
        var (round, proposer) = (head.Promised + 1, (ulong)Random.Shared.NextInt64(1, long.MaxValue));
        await log.PutHeadAsync(head with { Promised = round, Proposer = proposer }, context).ConfigureAwait(false);
        (head, context) = await log.GetHeadAsync().ConfigureAwait(false);
        if ((head.Promised, head.Proposer) != (round, proposer)) return null;

        if (position is { } after)
        {
            var tail = await Tail.FindAsync(log, head).ConfigureAwait(false);
            if (!await tail.TryWriteBackAsync().ConfigureAwait(false)) return null;
            if (!await log.IsCurrentAsync(head, tail).ConfigureAwait(false)) return null;
            if (tail.Highest == 0) head = head with { Claim = new(round, after, Origin: after) };
            else if (tail.Highest <= after) head = head with { Claim = new(round, tail.Highest, head.Claim.Origin) };
        }
        head = head with { Accepted = round };
        await log.PutHeadAsync(head, context).ConfigureAwait(false);
        return (await log.GetHeadAsync().ConfigureAwait(false)).Head.Promised == round ? head : null;
    }

    // False if a round has begun since the head was read, or if a purge may have hidden the true tail.
    private static async Task<bool> IsCurrentAsync(this EventLog log, Head head, Tail tail)
    {
        var (now, context) = await log.GetHeadAsync().ConfigureAwait(false);
        if (tail.Newer is not { } newer) return now.Promised == head.Promised && now.Floor <= tail.Highest;
        if (newer.Epoch <= now.Claim.Epoch) return false;

        // A restore or a link has brought a batch without the claim that preceded it.
        log.Records.Warn($"the head of '{log.Id}' is older than its events: continuing with epoch {newer.Epoch}");
        var round = Math.Max(now.Promised, newer.Epoch) + 1;
        var claim = now.Claim with { Epoch = newer.Epoch, After = newer.Stored };
        var repaired = now.Covering(newer) with { Promised = round, Proposer = 0, Accepted = round, Claim = claim };
        await log.PutHeadAsync(repaired, context).ConfigureAwait(false);
        return false;
    }

    private static Task BackOffAsync(this EventLog log, int attempt) => attempt < MaxAttempts
        ? log.Records.BackOffAsync(attempt)
        : throw new WriterConflictException(log.Id, "other writers keep claiming it");
}
