using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Batches to replay. The first may begin before <paramref name="From"/>, with events to skip.</summary>
internal sealed record ReplayPage(long From, List<Batch> Batches);

/// <summary>The head and the batches of one persistence id.</summary>
internal sealed class EventLog(IRecords records, string id)
{
    public IRecords Records => records;

    public string Id => id;

    public static Batch BatchOf(DynamoItem item) => StoredValue.Decode(item, Batch.Decode);

    public async Task<(Head Head, DynamoContext Context)> GetHeadAsync()
    {
        var key = records.Layout.HeadOf(id);
        var got = await records.GetAsync(key).ConfigureAwait(false);
        var siblings = got.Values.Select(value => StoredValue.Decode(key, value, Head.Decode));
        return (siblings.Aggregate(Head.Empty, (a, b) => a.Merge(b)), got.Context);
    }

    /// <summary>Stores a head, which must include the one that was read with the context.</summary>
    public Task PutHeadAsync(Head head, DynamoContext context) =>
        records.PutAsync(records.Layout.HeadOf(id), head.Encode(), context);

    public async Task MergeHeadAsync(Head change)
    {
        var (head, context) = await GetHeadAsync().ConfigureAwait(false);
        await PutHeadAsync(head.Merge(change), context).ConfigureAwait(false);
    }

    public Task<PutResult> PutAsync(Batch batch, DynamoContext context = default) =>
        records.PutAsync(records.Layout.KeyOf(id, batch), batch.Encode(), context);

    /// <summary>The items of all epochs whose batches start within the inclusive bounds.</summary>
    public async IAsyncEnumerable<(IReadOnlyList<DynamoItem> Items, bool IsLast)> ScanAsync(
        long from, long to, bool descending = false)
    {
        if (from > to) yield break;
        var (low, high) = (Layout.SegmentOf(from), Layout.SegmentOf(to));
        for (var left = high - low; left >= 0; left--)
        {
            var query = Layout.Range(records.Layout.Segment(id, descending ? low + left : high - left), from, to);
            if (descending) query = query with { Descending = true, Limit = 1 };
            await foreach (var page in records.PagesAsync(query).ConfigureAwait(false))
                yield return (page.Items, left == 0 && page.Next is null);
        }
    }

    /// <summary>Replays up to a sequence number that <see cref="Ownership.ConfirmAsync"/> has covered.</summary>
    /// <exception cref="InvalidDataException">The store has lost a batch.</exception>
    public async IAsyncEnumerable<ReplayPage> ReplayAsync(long from, long to)
    {
        if (from > to) yield break;
        var (head, _) = await GetHeadAsync().ConfigureAwait(false);
        from = Math.Max(from, head.Floor + 1);
        List<Batch> batches = [];
        await foreach (var (items, isLast) in ScanAsync(head.EarliestStartOf(from), to).ConfigureAwait(false))
        {
            batches.AddRange(items.Select(BatchOf));
            // A concurrent purge may have removed a batch, and left one that it supersedes.
            (head, _) = await GetHeadAsync().ConfigureAwait(false);
            from = Math.Max(from, head.Floor + 1);
            var complete = isLast ? to : batches is [.., var last] ? last.First - 1 : 0;
            var replay = Replay.Of(batches, from, complete);
            if (replay.Next <= complete)
            {
                throw new InvalidDataException(
                    $"event {replay.Next} of '{id}' is missing from the bucket {records.Layout.Bucket}");
            }
            WarnOf(replay.Superseded);
            yield return new(from, replay.Chosen);
            (from, batches) = (replay.Next, replay.Undecided);
        }
    }

    /// <summary>Removes the batches that hold only events up to a number that the head has stored as deleted.</summary>
    public async Task PurgeAsync(long to)
    {
        var (head, _) = await GetHeadAsync().ConfigureAwait(false);
        var from = Math.Max(head.PurgedTo, head.Claim.Origin) + 1;
        if (from > to) return;
        await foreach (var (items, _) in ScanAsync(head.EarliestStartOf(from), to).ConfigureAwait(false))
            await records.DeleteAsync(items.Where(item => BatchOf(item).Last <= to)).ConfigureAwait(false);
        await MergeHeadAsync(new() { PurgedTo = to }).ConfigureAwait(false);
    }

    public void WarnOf(List<Batch> superseded)
    {
        if (superseded.Count == 0) return;
        var (first, last) = (superseded.Min(batch => batch.First), superseded.Max(batch => batch.Last));
        records.Warn($"conflict in '{id}': ignoring a replaced writer's events between {first} and {last}; "
            + "either their writes had failed, or two writers overlapped");
    }
}
