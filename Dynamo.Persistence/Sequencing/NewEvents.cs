using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>The confirmed events of one id that have no offset yet. It holds only the pointers to the next few.</summary>
internal sealed class NewEvents
{
    private readonly EventLog _log;
    private readonly Action<string, NumberRange> _onPurged;

    // Null once all events are read.
    private Confirmed? _confirmed;

    private NewEvents(EventLog log, Progress progress, Confirmed confirmed, Action<string, NumberRange> onPurged)
    {
        _log = log;
        _onPurged = onPurged;
        _confirmed = confirmed;
        Read = progress;
        Highest = confirmed.Highest;
    }

    public string Id => _log.Id;

    /// <summary>The log's confirmed end.</summary>
    public long Highest { get; }

    /// <summary>The next pointers, in order. After a read it is empty only if no event is unread.</summary>
    public Queue<Pointer> Pointers { get; } = [];

    /// <summary>The id's progress once all of <see cref="Pointers"/> are appended.</summary>
    public Progress Read { get; private set; }

    public bool HasUnread => _confirmed is not null;

    /// <summary>A read has met a hole or a malformed batch, so the events from there on stay unread.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>The number of pointers that the last read has asked for.</summary>
    public int LastCount { get; private set; }

    /// <summary>Confirms the log, and reads its first new events.</summary>
    /// <param name="log">The log.</param>
    /// <param name="progress">The id's progress.</param>
    /// <param name="count">The most pointers to read.</param>
    /// <param name="onPurged">Gets the id, and numbers that were purged before they got offsets.</param>
    /// <returns>Null: the log has nothing new.</returns>
    /// <exception cref="InvalidDataException">The end of the log cannot be read.</exception>
    public static async Task<NewEvents?> FindAsync(
        EventLog log, Progress progress, int count, Action<string, NumberRange> onPurged)
    {
        var confirmed = await log.ConfirmAsync(StartAfter(progress)).ConfigureAwait(false);
        if (confirmed.Highest <= progress.SequenceNr) return null;
        var events = new NewEvents(log, progress, confirmed, onPurged);
        await events.ReadAsync(count).ConfigureAwait(false);
        return events;
    }

    public static void WarnOfDamage(IRecords records, string id, InvalidDataException error) =>
        records.Warn($"the new events of '{id}' get no offsets until this is repaired: {error.Message}");

    /// <summary>Adds from one to <paramref name="count"/> pointers, unless the log ends or is damaged.</summary>
    public async Task ReadAsync(int count)
    {
        if (_confirmed is not { } confirmed) return;
        LastCount = count;
        var before = Pointers.Count;
        try
        {
            while (Pointers.Count == before && Read.SequenceNr < Highest)
                await ReadRangeAsync(confirmed, count).ConfigureAwait(false);
            _confirmed = Read.SequenceNr < Highest ? confirmed with { Page = null } : null;
        }
        catch (InvalidDataException e)
        {
            // No recovery replays them either, and a repair shows in the feed.
            WarnOfDamage(_log.Records, Id, e);
            IsDamaged = true;
            _confirmed = null;
        }
    }

    private static ReplayStart StartAfter(Progress progress) => new(progress.SequenceNr + 1)
    {
        MinStart = progress.NextStart,
        IncludesHidden = true,
        IsPoll = true,
    };

    private async Task ReadRangeAsync(Confirmed confirmed, int count)
    {
        var head = confirmed.Stored.Head;
        var to = Math.Min(Highest, Math.Max(Read.SequenceNr, head.Floor) + count);
        var limit = Pointers.Count + count;
        await foreach (var page in _log.ReplayWhatIsLeftAsync(StartAfter(Read), to, confirmed).ConfigureAwait(false))
        {
            SkipTo(Math.Min(Highest, page.From - 1), head);
            foreach (var batch in page.Batches)
            {
                foreach (var stored in EventList.Of(Id, batch).Events.Where(stored => stored.SequenceNr >= page.From))
                {
                    if (Pointers.Count == limit) return;
                    var pointer = Pointer.To(Id, batch, stored);
                    Pointers.Enqueue(pointer);
                    Read = pointer.After;
                }
                Read = new(batch.Last, batch.Last + 1);
            }
        }
        SkipTo(to, head);
    }

    private void SkipTo(long last, Head head)
    {
        if (last <= Read.SequenceNr) return;
        var first = Math.Max(Read.SequenceNr, head.Claim.Origin) + 1;
        if (first <= last) _onPurged(Id, new(first, last));
        Read = new(last, last == Highest ? last + 1 : Read.NextStart);
    }
}
