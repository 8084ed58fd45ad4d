using Dynamo.Core.Wire;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Reads the pointers of the order, and skips its cuts.</summary>
internal sealed class OrderReader(EventLog log, OrderCuts cuts)
{
    public static IEnumerable<Placed> PlacedIn(Batch batch)
    {
        try
        {
            var (generation, pointers) = PointerList.Decode(batch.Events);
            if (pointers.Length != batch.Span) throw new MalformedBytesException("it has the wrong number of pointers");
            return pointers.Select((pointer, i) => new Placed(generation, batch.First + i, pointer));
        }
        catch (MalformedBytesException e)
        {
            throw new InvalidDataException($"cannot read position {batch.First} of the order of events: {e.Message}", e);
        }
    }

    /// <summary>The pointers up to a confirmed position, page by page.</summary>
    public async IAsyncEnumerable<Placed[]> ReadAsync(ReplayStart wanted, long to, Confirmed? confirmed = null)
    {
        foreach (var (first, last) in cuts.Kept(wanted.From, to))
        {
            await foreach (var page in log.ReplayAsync(wanted.After(first - 1), last, confirmed).ConfigureAwait(false))
            {
                var all = page.Batches.SelectMany(PlacedIn);
                yield return [.. all.Where(placed => placed.Position >= page.From && placed.Position <= last)];
            }
        }
    }

    /// <summary>The offset of the last pointer up to a confirmed position; 0: there is none.</summary>
    public async Task<long> LastOffsetAsync(long to)
    {
        var position = cuts.Kept(1, to).LastOrDefault().Last;
        return position == 0 ? 0 : (await AtAsync(position).ConfigureAwait(false)).Offset;
    }

    /// <summary>The position of an offset, if the order has it up to a confirmed end. The offset 0 has the position 0.</summary>
    public async Task<long?> PositionOfAsync(long offset, long end)
    {
        if (offset == 0) return 0;
        foreach (var range in cuts.Kept(1, end).Reverse())
        {
            if (await SearchAsync(offset, range).ConfigureAwait(false) is { } position) return position;
        }
        return null;
    }

    private async Task<Placed> AtAsync(long position)
    {
        var pages = await ReadAsync(new(position), position).ToListAsync().ConfigureAwait(false);
        return pages.SelectMany(page => page).Single();
    }

    private async Task<long?> SearchAsync(long offset, NumberRange range)
    {
        var (low, high) = range;
        var probe = high;
        while (low <= high)
        {
            var placed = await AtAsync(probe).ConfigureAwait(false);
            if (placed.Offset == offset) return probe;
            if (placed.Offset < offset) low = probe + 1;
            else high = probe - 1;
            var ifSameGeneration = offset - placed.Generation;
            probe = low <= ifSameGeneration && ifSameGeneration <= high ? ifSameGeneration : (low + high) / 2;
        }
        return null;
    }
}
