using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Client.Bulk;

/// <summary>
/// Sends writes of distinct keys as pages, in the order of the ring (docs/decisions/replication.md#writing-many-records).
/// A sweep takes all writes that have gathered during the one before it, so a lone write never waits for others. Thread-safe.
/// </summary>
internal sealed class PageWriter(DynamoClient client)
{
    /// <summary>The writes that a caller should offer at once. The more gather, the better a store can sort them.</summary>
    public const int Window = 65_536;

    // The weight of all writes in flight. Another client's put waits behind them in each store.
    private const int Room = 2048;

    // A write in a page weighs 1, and more if it is large.
    private const int BytesPerWeight = 512;
    private const int WeightAlone = 4;
    private const int MaxPageBytes = 128 << 10;

    private readonly Lock _lock = new();
    private List<PagedWrite> _gathered = [];
    private bool _isSweeping;
    private int _inFlight;
    private TaskCompletionSource? _roomFreed;

    /// <summary>Carries out a write in a page, or else by a function, which keeps the write's room until it ends.</summary>
    public async Task WriteAsync<TWrite>(TWrite write, Func<TWrite, Task> alone)
        where TWrite : PagedWrite
    {
        Gather(write);
        if (await write.Task.ConfigureAwait(false)) return;
        try
        {
            await alone(write).ConfigureAwait(false);
        }
        finally
        {
            Add(-WeightAlone);
        }
    }

    private static int WeightOf(List<PagedWrite> page) => page.Count + (int)(page.Sum(write => write.Bytes) / BytesPerWeight);

    private void Gather(PagedWrite write)
    {
        lock (_lock)
        {
            _gathered.Add(write);
            if (_isSweeping) return;
            _isSweeping = true;
        }
        _ = SweepAsync();
    }

    private async Task SweepAsync()
    {
        while (true)
        {
            await client.Clock.Yield();
            if (TakeGathered() is not { } writes) return;
            foreach (var page in PagesOf(writes))
            {
                await RoomAsync().ConfigureAwait(false);
                _ = SendAsync(page);
            }
        }
    }

    private List<PagedWrite>? TakeGathered()
    {
        lock (_lock)
        {
            _isSweeping = _gathered.Count > 0;
            return _isSweeping ? Interlocked.Exchange(ref _gathered, []) : null;
        }
    }

    // Large values are pages of their own, and so are written alone.
    private IEnumerable<List<PagedWrite>> PagesOf(List<PagedWrite> writes)
    {
        var ring = client.Ring;
        var groups = writes.OrderBy(write => write.Stored.Token.Value).GroupBy(write =>
            (write.Key.Bucket, ring.IsNone ? 0 : ring.PartitionOf(write.Stored.Token)));
        foreach (var group in groups)
        {
            List<PagedWrite> page = [];
            var room = new ByteBudget(MaxPageBytes, PutPageRequest.MaxItems);
            foreach (var write in group)
            {
                if (write.Bytes >= PutPageRequest.MaxItemBytes)
                {
                    yield return [write];
                    continue;
                }
                var bytes = write.Bytes + write.Stored.Encoded.Length;
                if (!room.Fits(bytes))
                {
                    yield return page;
                    (page, room) = ([], new ByteBudget(MaxPageBytes, PutPageRequest.MaxItems));
                }
                room.TryTake(bytes);
                page.Add(write);
            }
            if (page.Count > 0) yield return page;
        }
    }

    private async Task SendAsync(List<PagedWrite> page)
    {
        var weight = page.Count > 1 ? WeightOf(page) : 0;
        Add(weight);
        var done = page.Count > 1 ? await new PageAttempt(client, page).RunAsync().ConfigureAwait(false) : [];
        Add((WeightAlone * (page.Count - done.Count)) - weight);
        foreach (var write in page) write.SetResult(done.Contains(write));
    }

    // Once the room is used up, the sweep waits for half of it, so that pages share messages and commits.
    private Task RoomAsync()
    {
        lock (_lock) return _inFlight < Room ? Task.CompletedTask : (_roomFreed = new()).Task;
    }

    private void Add(int weight)
    {
        TaskCompletionSource? waiting;
        lock (_lock)
        {
            _inFlight += weight;
            waiting = _inFlight <= Room / 2 ? Interlocked.Exchange(ref _roomFreed, null) : null;
        }
        waiting?.SetResult();
    }
}
