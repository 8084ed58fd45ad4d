namespace Dynamo.Client.Indexes;

/// <summary>A follower's enumeration of a feed. An idle feed is silent for seconds, in which the cluster's state may change.</summary>
internal sealed class FeedPages : IAsyncDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly DynamoClient _client;
    private readonly CancellationTokenSource _stop;
    private readonly IAsyncEnumerator<FeedPage> _pages;
    private Task<bool>? _next;
    private Task? _tick;

    public FeedPages(DynamoClient client, DynamoWatch watch, CancellationToken stop)
    {
        (_client, _stop) = (client, CancellationTokenSource.CreateLinkedTokenSource(stop));
        _pages = client.WatchAsync(watch, cancellation: _stop.Token).GetAsyncEnumerator(CancellationToken.None);
    }

    /// <returns>Null: no page has come for up to half a second.</returns>
    public async Task<FeedPage?> NextAsync()
    {
        _next ??= _pages.MoveNextAsync().AsTask();
        if (_tick is not { IsCompleted: false }) _tick = _client.PauseAsync(Tick, _stop.Token);
        if (await Task.WhenAny(_next, _tick).ConfigureAwait(false) != _next)
        {
            await _tick.ConfigureAwait(false);
            return null;
        }
        await _next.ConfigureAwait(false);
        _next = null;
        return _pages.Current;
    }

    public async ValueTask DisposeAsync()
    {
        _stop.CancelInline();
        if (_next is Task pending) await pending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _pages.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }
}
