using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// The ids whose new events get no offsets, because their logs are damaged. The sequencer stores a marker for each, so
/// that other processes can report them and its successor checks them again. An instance is not thread-safe.
/// </summary>
internal sealed class BlockedIds(IRecords records)
{
    private readonly HashSet<string> _marked = [];

    /// <summary>The stored ids, in the order of their bytes.</summary>
    public static IAsyncEnumerable<string> ListAsync(IRecords records, int? firstPage = null) =>
        records.PagesAsync(records.Layout.BlockedIds with { Limit = firstPage })
            .SelectMany(page => page.Items.Select(Layout.IdOfMarker));

    /// <summary>Call before the first update.</summary>
    /// <returns>The ids that former sequencers have marked.</returns>
    public async Task<List<string>> LoadAsync()
    {
        var ids = await ListAsync(records).ToListAsync().ConfigureAwait(false);
        _marked.UnionWith(ids);
        return ids;
    }

    /// <summary>Stores the outcome of a round. Only an id whose state has changed costs a request.</summary>
    /// <param name="damaged">The ids whose logs could not be read to their ends.</param>
    /// <param name="whole">The ids whose logs were read to their ends.</param>
    /// <param name="stop">Ends the update.</param>
    public async Task UpdateAsync(IEnumerable<string> damaged, IEnumerable<string> whole, CancellationToken stop)
    {
        string[] added = [.. damaged.Where(id => !_marked.Contains(id))];
        string[] removed = [.. whole.Where(_marked.Contains)];
        if (added.Length == 0 && removed.Length == 0) return;
        await Concurrently.ForEachAsync(added, Records.Window, MarkAsync, stop).ConfigureAwait(false);
        await Concurrently.ForEachAsync(removed, Records.Window, UnmarkAsync, stop).ConfigureAwait(false);
        _marked.UnionWith(added);
        _marked.ExceptWith(removed);
    }

    private Task MarkAsync(string id) => records.OverwriteAsync(records.Layout.BlockedId(id), default);

    private async Task UnmarkAsync(string id)
    {
        var key = records.Layout.BlockedId(id);
        var got = await records.GetAsync(key).ConfigureAwait(false);
        await records.DeleteAsync(key, got.Context).ConfigureAwait(false);
    }
}
