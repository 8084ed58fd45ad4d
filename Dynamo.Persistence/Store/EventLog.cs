using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Batches to replay. The first may begin before <paramref name="From"/>, with events to skip.</summary>
internal sealed record ReplayPage(long From, List<Batch> Batches)
{
    /// <summary>Where the next page continues, unless events are deleted meanwhile.</summary>
    public long Next => Batches is [.., var last] ? last.Last + 1 : From;
}

/// <summary>The merged siblings of a head, as one read has found them.</summary>
internal sealed record StoredHead(Head Head, DynamoContext Context, bool IsSettled)
{
    public static StoredHead Of(DynamoKey key, GetResult got)
    {
        var siblings = StoredValue.DecodeAll(key, got, Head.Decode).Zip(
            got.Metadata, (head, metadata) => head with { Note = DeletionNote.InContentType(key, metadata.ContentType) });
        return new(siblings.Aggregate(Head.Empty, (a, b) => a.Merge(b)), got.Context, got.IsSettled);
    }
}

/// <summary>The head, the note and the batches of one persistence id.</summary>
/// <param name="records">The store.</param>
/// <param name="id">The persistence id.</param>
/// <param name="layout">Null: that of actors' events.</param>
internal sealed class EventLog(IRecords records, string id, Layout? layout = null)
{
    // A recovery from a snapshot usually needs no more batches.
    private const int LastPageItems = 128;

    public IRecords Records => records;

    public string Id => id;

    private Layout Layout => layout ?? records.Layout;

    public static Batch BatchOf(DynamoItem item) => StoredValue.Decode(item, Batch.Decode);

    /// <summary>Lists the id, if it is an actor's. Call it before the first head is stored.</summary>
    public Task RegisterAsync() =>
        Layout.LogPrefix == Layout.EventsPrefix ? records.PutAsync(Layout.Id(id), default, default) : Task.CompletedTask;

    public async Task<StoredHead> GetHeadAsync()
    {
        var key = Layout.HeadOf(id);
        return StoredHead.Of(key, await records.GetAsync(key).ConfigureAwait(false));
    }

    public async Task<StoredHead> GetSettledHeadAsync()
    {
        var key = Layout.HeadOf(id);
        return StoredHead.Of(key, await records.GetSettledAsync(key).ConfigureAwait(false));
    }

    /// <summary>Stores a head, which must include the one that was read with the context.</summary>
    public Task PutHeadAsync(Head head, DynamoContext context) =>
        records.PutAsync(Layout.HeadOf(id), head.Encode(), context, head.Note.ToContentType());

    public async Task MergeHeadAsync(Head change)
    {
        var stored = await GetHeadAsync().ConfigureAwait(false);
        await PutHeadAsync(stored.Head.Merge(change), stored.Context).ConfigureAwait(false);
    }

    /// <summary>Reads the note, and merges the head's copy of it.</summary>
    public async Task<(DeletionNote Note, DynamoContext Context)> GetNoteAsync(Head head)
    {
        var got = await records.GetAsync(Layout.NoteOf(id)).ConfigureAwait(false);
        return (NoteIn(got).Merge(head.Note), got.Context);
    }

    public Task PutNoteAsync(DeletionNote note, DynamoContext context) =>
        records.PutAsync(Layout.NoteOf(id), note.Encode(), context);

    /// <summary>Reads the last batches, down to those that a replay needs.</summary>
    public async Task<LastPage> LastPageAsync(Head head, ReplayStart wanted)
    {
        var from = Math.Clamp(wanted.StartIn(head), head.LastSegment * Layout.SegmentLength, head.LastStart);
        var range = Layout.Range(Layout.Segment(id, head.LastSegment), from, head.LastStart);
        var page = await records.QueryAsync(range with { Descending = true, Limit = LastPageItems }, "").ConfigureAwait(false);
        return LastPage.Of(page.Items, page.Next is null ? from : null);
    }

    /// <summary>Reads the head. While the log has one segment, the same request reads the last batch.</summary>
    /// <param name="earlier">A former head.</param>
    public async Task<(StoredHead Head, LastPage? Page)> HeadAndLastPageAsync(Head earlier)
    {
        if (earlier.LastSegment == 0)
        {
            var range = Layout.Range(Layout.Segment(id, 0), earlier.TailStart, 0) with { To = Layout.HeadSort };
            var page = await records.QueryAsync(range with { Descending = true, Limit = 2 }, "").ConfigureAwait(false);
            if (page.Items is [var first, ..] && first.Sort == Layout.HeadSort)
            {
                var stored = StoredHead.Of(first.Key, first.Result);
                var last = LastPage.Of(page.Items.Skip(1), page.Next is null ? earlier.TailStart : null);
                return (stored, stored.Head.LastSegment == 0 ? last : null);
            }
        }
        return (await GetHeadAsync().ConfigureAwait(false), null);
    }

    public Task<PutResult> PutAsync(Batch batch, DynamoContext context = default) =>
        records.PutAsync(Layout.KeyOf(id, batch), batch.Encode(), context);

    /// <summary>The items of all epochs whose batches start within the inclusive bounds.</summary>
    public async IAsyncEnumerable<(IReadOnlyList<DynamoItem> Items, bool IsLast)> ScanAsync(
        long from, long to, bool descending = false)
    {
        if (from > to) yield break;
        var (low, high) = (Layout.SegmentOf(from), Layout.SegmentOf(to));
        for (var left = high - low; left >= 0; left--)
        {
            var query = Layout.Range(Layout.Segment(id, descending ? low + left : high - left), from, to);
            if (descending) query = query with { Descending = true, Limit = 1 };
            await foreach (var page in records.PagesAsync(query).ConfigureAwait(false))
                yield return (page.Items, left == 0 && page.Next is null);
        }
    }

    /// <summary>Replays up to a sequence number that <see cref="Ownership.ConfirmAsync"/> has covered.</summary>
    /// <param name="wanted">Where to start.</param>
    /// <param name="to">The last sequence number wanted.</param>
    /// <param name="confirmed">Saves requests. A deletion that has followed it may go unnoticed.</param>
    /// <exception cref="InvalidDataException">The store has lost a batch.</exception>
    public async IAsyncEnumerable<ReplayPage> ReplayAsync(ReplayStart wanted, long to, Confirmed? confirmed = null)
    {
        if (wanted.From > to) yield break;
        var head = (confirmed?.Stored ?? await GetHeadAsync().ConfigureAwait(false)).Head;
        var from = await FirstAvailableAsync(head, wanted).ConfigureAwait(false);
        if (from > to) yield break;
        var start = Math.Max(wanted.MinStart, head.EarliestStartOf(from));
        if (confirmed?.Page?.TryReplay(head.Claim, start, from, to) is { } kept)
        {
            WarnOf(kept.Superseded);
            yield return new(from, kept.Chosen);
            yield break;
        }
        List<Batch> batches = [];
        await foreach (var (items, isLast) in ScanAsync(start, to).ConfigureAwait(false))
        {
            batches.AddRange(items.Select(BatchOf));
            // A concurrent purge may have removed a batch, and left one that it supersedes.
            head = (await GetHeadAsync().ConfigureAwait(false)).Head;
            from = await FirstAvailableAsync(head, wanted with { From = from }).ConfigureAwait(false);
            var complete = isLast ? to : batches is [.., var last] ? last.First - 1 : 0;
            var replay = Replay.Of(batches, from, complete);
            if (replay.Next <= complete) throw Missing(replay.Next);
            WarnOf(replay.Superseded);
            yield return new(from, replay.Chosen);
            (from, batches) = (replay.Next, replay.Undecided);
        }
    }

    /// <summary>As <see cref="ReplayAsync"/> with hidden events, but skips those of them that the store has lost.</summary>
    public async IAsyncEnumerable<ReplayPage> ReplayWhatIsLeftAsync(ReplayStart wanted, long to, Confirmed confirmed)
    {
        var next = wanted.From;
        var pages = ReplayAsync(wanted, to, confirmed).GetAsyncEnumerator();
        await using var closing = pages.ConfigureAwait(false);
        while (true)
        {
            try
            {
                if (!await pages.MoveNextAsync().ConfigureAwait(false)) yield break;
            }
            catch (InvalidDataException) when (next <= confirmed.Stored.Head.DeletedTo)
            {
                break;
            }
            yield return pages.Current;
            next = pages.Current.Next;
        }
        var head = confirmed.Stored.Head;
        var lost = await UnreadableAsync(head, new(next, Math.Min(to, head.DeletedTo))).ConfigureAwait(false);
        foreach (var (first, last) in lost.Append(new(to + 1, to)))
        {
            await foreach (var page in ReplayAsync(new(next) { IncludesHidden = true }, first - 1).ConfigureAwait(false))
                yield return page;
            next = last + 1;
        }
    }

    public InvalidDataException Missing(long sequenceNr) =>
        new($"event {sequenceNr} of '{id}' is missing from the bucket {Layout.Bucket}");

    public void WarnOf(List<Batch> superseded)
    {
        if (superseded.Count == 0) return;
        var (first, last) = (superseded.Min(batch => batch.First), superseded.Max(batch => batch.Last));
        records.Warn($"conflict in '{id}': ignoring a replaced writer's events between {first} and {last}; "
            + "either their writes had failed, or two writers overlapped");
    }

    private async Task<NumberRange[]> UnreadableAsync(Head head, NumberRange range)
    {
        try
        {
            return await this.HolesAsync(head, range).ToArrayAsync().ConfigureAwait(false);
        }
        catch (InvalidDataException)
        {
            // A malformed batch does not say which numbers it covers.
            return [range];
        }
    }

    private async ValueTask<long> FirstAvailableAsync(Head head, ReplayStart wanted)
    {
        if (!wanted.IncludesHidden || head.Floor < wanted.From) return Math.Max(wanted.From, head.Floor + 1);
        // Events that one read has skipped as purged must not come back in the next: they would get second offsets.
        var got = await records.GetSettledAsync(Layout.NoteOf(id)).ConfigureAwait(false);
        var note = NoteIn(got);
        if (!got.IsSettled && note.PurgingTo > head.PurgedTo) await PutNoteAsync(note, got.Context).ConfigureAwait(false);
        return Math.Max(wanted.From, note.Merge(head.Note).PurgedIn(head) + 1);
    }

    private DeletionNote NoteIn(GetResult got) =>
        StoredValue.DecodeAll(Layout.NoteOf(id), got, DeletionNote.Decode).Aggregate(DeletionNote.Empty, (a, b) => a.Merge(b));
}
