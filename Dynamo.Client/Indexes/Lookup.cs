using Dynamo.Client.Timing;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Indexes;

/// <summary>Reads one page of a lookup, in either kind of index.</summary>
/// <param name="client">Gives the time.</param>
/// <param name="token">The previous page's token, or empty for the first page.</param>
/// <param name="timeout">Limits the wait for a build or a catch-up.</param>
/// <param name="stop">Cancels the wait.</param>
internal abstract class Lookup<TPage>(DynamoClient client, string token, TimeSpan timeout, CancellationToken stop)
{
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LastPoll = TimeSpan.FromMilliseconds(250);

    private readonly TimeSpan _deadline = client.Now + timeout;

    /// <summary>An index that is behind, or that leaves out a record, gives a marked page.</summary>
    protected abstract bool AllowsStale { get; }

    /// <summary>The page must have every earlier write, even if the index counts as current.</summary>
    protected virtual bool MustCatchUp => false;

    protected CancellationToken Stop => stop;

    /// <summary>Tries again while the index is incomplete.</summary>
    public Task<TPage> RunAsync()
    {
        var retry = new Retry(client.Clock, stop) { Limit = timeout, FirstPause = FirstPoll, MaxPause = LastPoll };
        return retry.RunAsync(AttemptAsync, isFinal: error => error.Code != FailureCodes.IndexNotReady);
    }

    /// <summary>Begins each attempt, because a declared index may have got a new generation.</summary>
    protected abstract Task<(OpenIndex Index, IndexSelection Selection)> OpenAsync();

    protected virtual async Task<TPage> ReadAsync(OpenIndex index, IndexSelection selection, bool mayBeStale)
    {
        // Once the index is complete, every unreadable record has its entry.
        var store = await index.Reader.OpenCompleteAsync(selection.Party, stop).ConfigureAwait(false);
        var page = index.Reader.PageAsync(store, selection, token, stop);
        var mayOmit = MayOmitAsync(index.Reader, store);
        await Task.WhenAll(page, mayOmit).ConfigureAwait(false);
        return PageOf(await page.ConfigureAwait(false), mayBeStale | await mayOmit.ConfigureAwait(false));
    }

    /// <returns>The page must be marked, because it may leave out an unreadable record.</returns>
    /// <exception cref="DynamoFormatException">It would leave one out, and the lookup allows no stale result.</exception>
    protected abstract Task<bool> MayOmitAsync(IndexReader reader, IndexStore store);

    protected abstract TPage PageOf(FoundRecords found, bool mayBeStale);

    private async Task<TPage> AttemptAsync()
    {
        var (index, selection) = await OpenAsync().ConfigureAwait(false);
        var catchUp = () => index.CatchUpAsync(_deadline, selection.Party, stop);
        var mayBeStale = false;
        if (MustCatchUp) await index.Freshness.CatchUpAsync(catchUp).ConfigureAwait(false);
        else mayBeStale = await index.Freshness.PrepareLookupAsync(AllowsStale ? null : catchUp, selection.Party, stop).ConfigureAwait(false);
        return await ReadAsync(index, selection, mayBeStale).ConfigureAwait(false);
    }
}
