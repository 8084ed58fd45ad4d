using System.Collections.Immutable;
using Dynamo.Client.Turns;
using Dynamo.Protocol;

namespace Dynamo.Client.Bulk;

/// <summary>
/// The one attempt of a page: a read of the contexts that it lacks, and a write. It never fails. Whatever it has not
/// carried out is left to single requests, which retry and name each write's own error.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="page">Writes of distinct keys in one bucket and partition.</param>
internal sealed class PageAttempt(DynamoClient client, List<PagedWrite> page)
{
    private readonly List<(PagedWrite Write, BulkWrite Plain, Turn? Turn)> _taken = new(page.Count);
    private readonly HashSet<PagedWrite> _done = new(page.Count);
    private RequestSettings? _settings;

    /// <returns>The writes that are done.</returns>
    public async Task<HashSet<PagedWrite>> RunAsync()
    {
        // The single requests meet the same failure again, if it lasts.
        await TryAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (write, _, turn) in _taken)
            if (turn is not null) client.Turns.End(write.Key, turn);
        return _done;
    }

    private static RequestSettings SharedPart(RequestSettings settings) =>
        settings with { Ttl = null, ContentType = null, ContentEncoding = null };

    private async Task TryAsync()
    {
        TakeWrites();
        if (_taken.Count == 0) return;
        var settings = _settings!.AsBulk();
        var reads = await ReadAsync(settings).ConfigureAwait(false);
        var (sent, items) = (new List<PagedWrite>(_taken.Count), ImmutableArray.CreateBuilder<PageItem>(_taken.Count));
        foreach (var ((write, plain, _), got) in _taken.Zip(reads))
        {
            if (write.IsAbandoned || (write.Context ?? got?.Context) is not { } context) continue;
            if (plain.IsRemove && write.Context is null)
            {
                if (!got!.IsFound) _done.Add(write);
                // A data type goes as a whole, which only a single delete can ask for.
                if (!got.IsFound || got.Data.Count > 0) continue;
            }
            if (DynamoClient.PageItemOf(write.Stored, plain, context) is not { } item) continue;
            sent.Add(write);
            items.Add(item);
        }
        if (sent.Count > 0) await WriteAsync(sent, items.DrainToImmutable(), settings).ConfigureAwait(false);
    }

    // The page takes the writes that have the first one's quorum, and whose keys this client is not writing already.
    private void TakeWrites()
    {
        RequestSettings? last = null;
        foreach (var write in page)
        {
            if (write.IsAbandoned || write.Describe() is not { } plain) continue;
            var settings = plain.Settings ?? RequestSettings.Default;
            if (settings != last)
            {
                if (!client.WritesPagesIn(write.Key.Bucket, settings)) continue;
                if (SharedPart(settings) != (_settings ??= SharedPart(settings))) continue;
                last = settings;
            }
            var turn = write.Context is null ? client.Turns.TryBegin(write.Key) : null;
            if (turn is not null || write.Context is not null) _taken.Add((write, plain, turn));
        }
    }

    // The read is a request of its own. If the coordinator read, a late attempt would replace newer writes.
    private Task<GetResult?[]> ReadAsync(RequestSettings settings)
    {
        if (_taken.TrueForAll(taken => taken.Turn is null)) return Task.FromResult(new GetResult?[_taken.Count]);
        var isContextOnly = !_taken.Exists(taken => taken.Plain.IsRemove);
        return client.GetPagesAsync(
            _taken.ConvertAll(taken => taken.Write.Key), _ => settings, isContextOnly, CancellationToken.None);
    }

    private async Task WriteAsync(List<PagedWrite> sent, ImmutableArray<PageItem> items, RequestSettings settings)
    {
        try
        {
            var reply = await client.PutPageAsync(items, settings.Notifying(RaiseDoubts)).ConfigureAwait(false);
            _done.UnionWith(sent.Zip(reply.AreStored).Where(pair => pair.Second).Select(pair => pair.First));
        }
        catch (DynamoException e) when (e.MayHaveTakenEffect)
        {
            RaiseDoubts();
        }

        void RaiseDoubts() => sent.ForEach(write => write.RaiseDoubt());
    }
}
