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
    /// <param name="wanted">The replay that follows, whose batches are fetched with the tail if they are few.</param>
    public static async Task<Confirmed> ConfirmAsync(this EventLog log, ReplayStart? wanted = null)
    {
        for (var attempt = 0; ; await log.BackOffAsync(attempt++).ConfigureAwait(false))
        {
            var stored = await log.GetSettledHeadAsync().ConfigureAwait(false);
            if (stored.Head.Promised == 0) return new(stored, 0, null);
            if (!stored.Head.HasOpenRound)
            {
                if (await log.TryConfirmAsync(stored, wanted).ConfigureAwait(false) is { } confirmed) return confirmed;
            }
            else if (attempt >= Patience)
            {
                await log.TryRoundAsync(position: null, stored).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes a new epoch for a writer that knows the events up to a position.</summary>
    /// <param name="log">The log.</param>
    /// <param name="position">The writer's last sequence number.</param>
    /// <param name="recovered">A head of any age, which saves a request unless another round has begun since.</param>
    /// <returns>The head with its claim; null: the log has later events, and keeps its writer.</returns>
    public static async Task<Head?> ClaimAsync(this EventLog log, long position, StoredHead? recovered = null)
    {
        for (var attempt = 0; ; await log.BackOffAsync(attempt++).ConfigureAwait(false))
        {
            var stored = (attempt == 0 ? recovered : null) ?? await log.GetHeadAsync().ConfigureAwait(false);
            if (await log.TryRoundAsync(position, stored).ConfigureAwait(false) is { } head)
                return head.Claim.Epoch == head.Accepted ? head : null;
        }
    }

    private static async Task<Confirmed?> TryConfirmAsync(this EventLog log, StoredHead stored, ReplayStart? wanted)
    {
        var head = stored.Head;
        var page = wanted is null ? null : await log.LastPageAsync(head, wanted).ConfigureAwait(false);
        var minStart = wanted is { IsPoll: true } ? wanted.StartIn(head) : 1;
        var tail = await Tail.FindAsync(log, head, page, minStart).ConfigureAwait(false);
        var isKnown = wanted is { IsPoll: true } && tail.Highest < wanted.From;
        if (isKnown && tail.IsWhole) return new(stored, tail.Highest, null);
        if (!isKnown)
        {
            if (!stored.IsSettled) await log.PutHeadAsync(head, stored.Context).ConfigureAwait(false);
            if (!await tail.TryWriteBackAsync().ConfigureAwait(false)) return null;
        }
        if (await log.CurrentHeadAsync(head, tail).ConfigureAwait(false) is not { } current) return null;
        if (!isKnown) log.WarnOf(tail.Superseded);
        return new(current, tail.Highest, page);
    }

    // Without a position, the round keeps the claim that it finds. Returns null if another round has interfered.
    private static async Task<Head?> TryRoundAsync(this EventLog log, long? position, StoredHead before)
    {
        if (before.Head.Promised == 0) await log.RegisterAsync().ConfigureAwait(false);
        var round = before.Head.Promised + 1;
        var proposer = log.Records.NewProposer();
        var promise = before.Head with { Promised = round, Proposer = proposer };
        await log.PutHeadAsync(promise, before.Context).ConfigureAwait(false);
        var (stored, page) = await log.HeadAndLastPageAsync(promise).ConfigureAwait(false);
        var head = stored.Head;
        if ((head.Promised, head.Proposer) != (round, proposer)) return null;

        var highest = long.MaxValue;
        if (position is { } after)
        {
            var tail = await Tail.FindAsync(log, head, page).ConfigureAwait(false);
            if (!await tail.TryWriteBackAsync().ConfigureAwait(false)) return null;
            // A purge can hide live events only behind a hole. Any other purge shows in the check after the claim.
            if (!tail.IsWhole && await log.CurrentHeadAsync(head, tail).ConfigureAwait(false) is null) return null;
            highest = tail.Highest;
            if (highest == 0) head = head with { Claim = new(round, after, Origin: after) };
            else if (highest <= after) head = head with { Claim = new(round, highest, head.Claim.Origin) };
        }
        head = head with { Accepted = round };
        await log.PutHeadAsync(head, stored.Context).ConfigureAwait(false);
        var now = (await log.GetHeadAsync().ConfigureAwait(false)).Head;
        return now.Promised == round && now.DeletedTo <= highest ? head : null;
    }

    // Null if a round has begun since the head was read, or if a purge may have hidden the true tail.
    private static async Task<StoredHead?> CurrentHeadAsync(this EventLog log, Head head, Tail tail)
    {
        var stored = await log.GetHeadAsync().ConfigureAwait(false);
        var now = stored.Head;
        if (tail.Newer is not { } newer) return now.Promised == head.Promised && now.Floor <= tail.Highest ? stored : null;
        if (newer.Epoch <= now.Claim.Epoch) return null;

        // A restore or a link has brought a batch without the claim that preceded it.
        log.Records.Warn($"the head of '{log.Id}' is older than its events: continuing with epoch {newer.Epoch}");
        var round = Math.Max(now.Promised, newer.Epoch) + 1;
        var claim = now.Claim with { Epoch = newer.Epoch, After = newer.Stored };
        var repaired = now.Covering(newer) with { Promised = round, Proposer = 0, Accepted = round, Claim = claim };
        await log.PutHeadAsync(repaired, stored.Context).ConfigureAwait(false);
        return null;
    }

    private static Task BackOffAsync(this EventLog log, int attempt) => attempt < MaxAttempts
        ? log.Records.BackOffAsync(attempt)
        : throw new WriterConflictException(log.Id, "other writers keep claiming it");
}
