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
internal sealed class ChangedIds(IEventFeed feed, string cursor, CancellationToken stop) : IAsyncDisposable
{
    private const int MaxIds = 1024;
    private const int MaxChanges = 16 * MaxIds;

    private IAsyncEnumerator<FeedPage>? _pages;
    private FeedPoint _reached = new(cursor, default, IsCaughtUp: false);

    /// <summary>Adds ids until the feed is caught up, or until they are enough for one round.</summary>
    public async Task<FeedPoint> AddAsync(ISet<string> ids, ReadStart now)
    {
        for (var changes = 0; ids.Count < MaxIds && changes < MaxChanges;)
        {
            if (_pages is null)
            {
                _pages = feed.ChangesAsync(_reached.Cursor, stop).GetAsyncEnumerator(stop);
                _reached = _reached with { Start = now };
            }
            if (!await _pages.MoveNextAsync().ConfigureAwait(false)) throw new InvalidDataException("the feed has ended early");
            var page = _pages.Current;
            ids.UnionWith(page.Changes.Where(MayAddEvents).Select(change => Layout.IdIn(change.Key)).OfType<string>());
            changes += page.Changes.Count;
            _reached = _reached with { Cursor = page.Cursor, IsCaughtUp = page.IsCaughtUp };
            if (!page.IsCaughtUp) continue;
            await DisposeAsync().ConfigureAwait(false);
            break;
        }
        return _reached;
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _pages, null)?.DisposeAsync() ?? default;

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
}
