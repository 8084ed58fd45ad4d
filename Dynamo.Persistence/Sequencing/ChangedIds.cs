using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>A point in the feed.</summary>
/// <param name="Cursor">Resumes after it.</param>
/// <param name="Start">When the read began that has reached it.</param>
/// <param name="IsCaughtUp">It follows every event that was final at that start.</param>
internal sealed record FeedPoint(string Cursor, ReadStart Start, bool IsCaughtUp);

/// <summary>One moment, by the monotonic clock, the wall clock and the number of stored heartbeats.</summary>
internal readonly record struct ReadStart(TimeSpan Time, long UtcTicks, long Beat);

/// <summary>
/// Reads the ids with changes from the feed. It starts a new enumeration after each page that is caught up, because a
/// running one may take seconds to catch up again when few nodes have changes.
/// </summary>
internal sealed class ChangedIds(IEventFeed feed, IRecords clock, string cursor, CancellationToken stop) : IAsyncDisposable
{
    /// <summary>The ids of one round, which are merged by time.</summary>
    public const int MaxIds = 200_000;

    // If writers are as fast as this reader, the feed never catches up. So many new changes in a row end the round.
    private const int MaxLaterChanges = 16_384;

    // A shorter retention hides any other cause of an expiry, so the feed must have been whole just before.
    private static readonly TimeSpan MaxAgeToContinue = TimeSpan.FromSeconds(30);

    private IAsyncEnumerator<FeedPage>? _pages;
    private FeedPoint _reached = new(cursor, default, IsCaughtUp: false);
    private TimeSpan? _caughtUpAt;

    /// <summary>Adds ids until the feed is caught up, or until they are enough for one round.</summary>
    public async Task<FeedPoint> AddAsync(ISet<string> ids, ReadStart now)
    {
        var changes = 0L;
        for (var later = 0; ids.Count < MaxIds && later < MaxLaterChanges;)
        {
            if (_pages is null)
            {
                _pages = feed.ChangesAsync(_reached.Cursor, stop).GetAsyncEnumerator(stop);
                _reached = _reached with { Start = now };
            }
            if (await NextPageAsync(_pages).ConfigureAwait(false) is not { } page) continue;
            ids.UnionWith(page.Changes.Where(MayAddEvents).Select(change => Layout.IdIn(change.Key)).OfType<string>());
            changes += page.Changes.Count;
            // Most rounds are short, and need not decode their changes.
            if (changes > MaxLaterChanges) later = CountLater(page, later, now.UtcTicks);
            _reached = _reached with { Cursor = page.Cursor, IsCaughtUp = page.IsCaughtUp };
            if (!page.IsCaughtUp) continue;
            _caughtUpAt = _reached.Start.Time;
            await DisposeAsync().ConfigureAwait(false);
            break;
        }
        return _reached;
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _pages, null)?.DisposeAsync() ?? default;

    // The number of batches in a row that were written after a time.
    private static int CountLater(FeedPage page, int count, long ticks)
    {
        foreach (var time in page.Changes.Select(TimeOf).OfType<long>())
        {
            if (time <= ticks) return 0;
            count++;
        }
        return count;
    }

    private static long? TimeOf(DynamoChange change)
    {
        if (change.IsGone || change.Key.Sort == Layout.HeadSort || change.Key.Sort == Layout.NoteSort) return null;
        try
        {
            var batch = EventLog.BatchOf(new(change.Key, change.Result));
            return EventList.Of("", batch).Events is [var first, ..] ? first.Ticks : null;
        }
        catch (InvalidDataException)
        {
            // The read of that id reports it.
            return null;
        }
    }

    // A head matters only with a deletion, which may give up lost events and so uncover later ones.
    private static bool MayAddEvents(DynamoChange change)
    {
        if (change.IsGone || change.Key.Sort == Layout.NoteSort) return false;
        try
        {
            return change.Key.Sort != Layout.HeadSort || StoredHead.Of(change.Key, change.Result).Head.DeletedTo > 0;
        }
        catch (InvalidDataException)
        {
            // The read of that id reports it.
            return true;
        }
    }

    // Null: the feed's retention was shortened, and a new enumeration must go on.
    private async Task<FeedPage?> NextPageAsync(IAsyncEnumerator<FeedPage> pages)
    {
        try
        {
            return await pages.MoveNextAsync().ConfigureAwait(false) ? pages.Current
                : throw new InvalidDataException("the feed has ended early");
        }
        catch (DynamoCursorExpiredException) when (clock.Now - _caughtUpAt < MaxAgeToContinue)
        {
            if (await feed.ContinueAsync(_reached.Cursor, stop).ConfigureAwait(false) is not { } next) throw;
            _reached = _reached with { Cursor = next, IsCaughtUp = false };
            await DisposeAsync().ConfigureAwait(false);
            return null;
        }
    }
}
