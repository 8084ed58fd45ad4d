using Dynamo.Client.DataTypes;
using Dynamo.Client.Timing;
using Dynamo.Core.Ring;
using Dynamo.Core.Sessions;
using Dynamo.Core.Versioning;

namespace Dynamo.Client.Sessions;

/// <summary>
/// The requests of one user or one piece of work, each of which sees the effects of those before it: a get shows what the session wrote, and never less than it
/// has shown before, whichever nodes answer. The session also keeps the contexts: a put replaces what the session has seen. Thread-safe.
/// </summary>
/// <remarks>
/// A get that meets only nodes which are behind is repeated until one is not, or its time is over. A session remembers each key that it uses, some 200 bytes each:
/// make one for a user's request or login, not one for the process.
/// </remarks>
/// <example><code>
/// var session = dynamo.Session();
/// await session.PutAsync("cart:1", "apple"u8.ToArray());
/// var cart = await session.GetAsync("cart:1");                          // has the apple
/// </code></example>
public sealed class DynamoSession
{
    /// <summary>The largest number of keys that a session remembers.</summary>
    public const int MaxKeys = 100_000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(200);
    private readonly IDynamoClient _client;
    private readonly Dictionary<StorageKey, (SeenKey Seen, DynamoContext Context, bool HoldsData)> _keys = [];
    private readonly Lock _gate = new();
    private readonly ClientClock _clock;

    internal DynamoSession(IDynamoClient client) => (_client, _clock) = (client, client.Clock);

    private TimeSpan Now => _clock.Now;

    /// <summary>Reads a key; the result has seen all that this session has seen of it.</summary>
    /// <param name="key">At least 1 byte.</param>
    /// <param name="settings">Overrides of the bucket's options; the timeout is for all repetitions together.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoStaleException">No node that answered in time has seen what this session has seen.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<GetResult> GetAsync(DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        // Refuses one key too many before anything is sent.
        ContextOf(key);
        var limit = settings?.Timeout ?? _client.Timeout;
        var began = Now;
        var got = await _client.GetAsync(key, settings, cancellation).ConfigureAwait(false);
        for (var failures = 1; !TrySee(key, got); failures++)
        {
            var retry = new Retry(_clock, cancellation) { FirstPause = FirstPause, MaxPause = MaxPause };
            await retry.BackOffAsync(failures).ConfigureAwait(false);
            got = await GetAgainAsync(key, settings, limit - (Now - began), cancellation).ConfigureAwait(false)
                ?? throw new DynamoStaleException(key, limit);
        }
        return got;
    }

    /// <summary>Writes a value that replaces everything that this session has seen of the key; other values stay as siblings.</summary>
    /// <param name="key">At least 1 byte.</param>
    /// <param name="value">The value.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the write may still take effect.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        await SeenAsync(key, _client.PutAsync(key, value, ContextOf(key), settings, cancellation), isFound: true)
            .ConfigureAwait(false);

    /// <summary>Deletes everything that this session has seen of the key; other values stay.</summary>
    /// <remarks>
    /// A key that the session has not used yet is read first, so its current values are deleted. So is a data type,
    /// which goes as a whole.
    /// </remarks>
    /// <param name="key">At least 1 byte.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the delete may still take effect.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<PutResult> DeleteAsync(DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        bool isKnown;
        lock (_gate) isKnown = _keys.ContainsKey(DynamoClient.Stored(key));
        if (!isKnown) await GetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
        bool holdsData;
        lock (_gate) holdsData = _keys[DynamoClient.Stored(key)].HoldsData;
        if (!holdsData) return await DeleteSeenAsync(settings).ConfigureAwait(false);
        var got = await GetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
        return await DeleteSeenAsync(RequestSettings.Removing(settings, got)).ConfigureAwait(false);

        Task<PutResult> DeleteSeenAsync(RequestSettings? asked) =>
            SeenAsync(key, _client.DeleteAsync(key, ContextOf(key), asked, cancellation), isFound: false);
    }

    /// <summary>Updates a value of one of the data types; the next get of this session shows it.</summary>
    /// <param name="key">At least 1 byte.</param>
    /// <param name="update">The update.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the update may still take effect.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<PutResult> ApplyAsync(DynamoKey key, DynamoUpdate update, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        ContextOf(key);
        return await SeenAsync(key, _client.ApplyAsync(key, update, settings, cancellation), isFound: true, isData: true)
            .ConfigureAwait(false);
    }

    /// <summary>The context of what this session has seen of the key, for a put outside of it.</summary>
    /// <param name="key">At least 1 byte.</param>
    /// <exception cref="DynamoBadRequestException">The key is empty, or the session has used <see cref="MaxKeys"/> others.</exception>
    public DynamoContext ContextOf(DynamoKey key)
    {
        var stored = DynamoClient.Stored(key);
        lock (_gate)
        {
            if (_keys.TryGetValue(stored, out var known)) return known.Context;
            return _keys.Count < MaxKeys ? DynamoContext.None
                : throw new DynamoBadRequestException($"the session has reached its limit of {MaxKeys} keys: create one session per user or task");
        }
    }

    // Returns null if no response comes in the time that is left. The get keeps its whole timeout: with only the last
    // milliseconds, it would fail as overloaded or miss its quorum in a healthy cluster.
    private async Task<GetResult?> GetAgainAsync(
        DynamoKey key, RequestSettings? settings, TimeSpan left, CancellationToken cancellation)
    {
        if (left <= TimeSpan.Zero) return null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var timer = CancelAtDeadlineAsync();
        try
        {
            return await _client.GetAsync(key, settings, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (ended.IsCancellationRequested)
        {
            if (cancellation.IsCancellationRequested) throw new TaskCanceledException(e.Message, e, cancellation);
            return null;
        }
        catch (DynamoUnavailableException e) when (e.IsTimeout)
        {
            return null;
        }
        finally
        {
            ended.CancelInline();
            await timer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task CancelAtDeadlineAsync()
        {
            await _clock.PauseAsync(left, ended.Token).ConfigureAwait(false);
            ended.CancelInline();
        }
    }

    private bool TrySee(DynamoKey key, GetResult got)
    {
        var stored = DynamoClient.Stored(key);
        var clock = ContextToken.Peek(got.Context.Token);
        lock (_gate)
        {
            var seen = _keys.GetValueOrDefault(stored).Seen ?? SeenKey.Nothing;
            if (!seen.Accepts(clock, Now)) return false;
            _keys[stored] = (seen.With(clock, got.IsFound, Now), got.Context, got.Data.Count > 0);
            return true;
        }
    }

    private async Task<PutResult> SeenAsync(DynamoKey key, Task<PutResult> write, bool isFound, bool isData = false)
    {
        try
        {
            return Seen(key, await write.ConfigureAwait(false), isFound, isData);
        }
        catch (DynamoReplicationException e)
        {
            Seen(key, e.Receipt, isFound, isData);
            throw;
        }
    }

    private PutResult Seen(DynamoKey key, PutResult put, bool isFound, bool isData)
    {
        var stored = DynamoClient.Stored(key);
        var clock = ContextToken.Peek(put.Context.Token);
        lock (_gate)
        {
            var seen = _keys.GetValueOrDefault(stored).Seen ?? SeenKey.Nothing;
            _keys[stored] = (seen.With(clock, isFound, Now), put.Context, isData);
        }
        return put;
    }
}

/// <summary>Sessions of a client.</summary>
public static class Sessions
{
    /// <summary>Begins a session: its gets show all that it has written and read before.</summary>
    /// <param name="client">The client.</param>
    public static DynamoSession Session(this DynamoClient client) => new(client);

    /// <inheritdoc cref="Session(DynamoClient)"/>
    public static DynamoSession Session(this IDynamoClient client) => new(client);
}
