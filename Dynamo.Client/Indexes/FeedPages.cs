using Dynamo.Client.Timing;

namespace Dynamo.Client.Indexes;

/// <summary>
/// A follower's enumeration of a feed. It reads the next page while the follower writes this one, and it does not keep the
/// follower waiting: an idle feed is silent for seconds, in which the cluster's state may change.
/// </summary>
internal sealed class FeedPages : IAsyncDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly DynamoClient _client;
    private readonly CancellationTokenSource _stop;
    private readonly IAsyncEnumerator<FeedPage> _pages;
    private Task<bool> _next;
    private Task _tick;

    public FeedPages(DynamoClient client, DynamoWatch watch, CancellationToken stop)
    {
        (_client, _stop) = (client, CancellationTokenSource.CreateLinkedTokenSource(stop));
        _pages = client.WatchAsync(watch, cancellation: _stop.Token).GetAsyncEnumerator(CancellationToken.None);
        _next = _pages.MoveNextAsync().AsTask();
        _tick = client.PauseAsync(Tick, _stop.Token);
    }

    /// <param name="wake">Ends the wait early.</param>
    /// <returns>Null: no page has come for up to half a second.</returns>
    public async Task<FeedPage?> NextAsync(Task? wake = null)
    {
        await Task.WhenAny(_next, _tick, wake ?? _tick).ConfigureAwait(false);
        if (_tick.IsCompleted)
        {
            await _tick.ConfigureAwait(false);
            _tick = _client.PauseAsync(Tick, _stop.Token);
        }
        if (!_next.IsCompleted) return null;
        await _next.ConfigureAwait(false);
        var page = _pages.Current;
        _next = _pages.MoveNextAsync().AsTask();
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        _stop.CancelInline();
        await ((Task)_next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _pages.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }
}
