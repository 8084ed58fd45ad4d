using Dynamo.Client.Proxy;
using Dynamo.Core.Membership;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    // A node's own client orders only overwrites from this size on, whose siblings could fill the record.
    private const int MinBytesToTakeTurns = 4 << 10;
    private readonly KeyTurns _turns;

    /// <summary>Replaces the values that R replicas hold. Another client's concurrent write stays as a sibling.</summary>
    /// <remarks>
    /// Waits for this client's earlier overwrites and removes of the key, reads the context, and then puts. Each step has
    /// its own timeout. Overwrites that wait next to each other, with equal settings, share the last one's put. The
    /// others then return the context of its read. In a linearizable bucket, the call reads again if another writer was
    /// first.
    /// </remarks>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<PutResult> OverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        var put = await TryOverwriteAsync(key, value, settings, cancellation).ConfigureAwait(false);
        return put.IsDone ? put.Value : throw put.Error;
    }

    /// <summary>As <see cref="OverwriteAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    public async Task<DynamoResult<PutResult>> TryOverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        var owned = Owned(value, settings);
        var hasRun = false;
        var (done, error) = await StartAsync().ConfigureAwait(false);
        if (done is null) return new(null, error);
        return hasRun ? done.Result : done.ForReplaced();

        Task<DynamoResult<Overwrite>> StartAsync()
        {
            if (!_options.IsNodeOwned) return InOrderAsync(key, KindOf(settings), RunAsync, settings, cancellation);
            var takesTurns = owned.Length >= MinBytesToTakeTurns || IsLinearizable(key.Bucket);
            return takesTurns ? InTurnAsync(key, RunAsync, settings, cancellation) : RunAsync(settings);
        }

        Task<DynamoResult<Overwrite>> RunAsync(RequestSettings? asked)
        {
            hasRun = true;
            return Conflicts.RetryWhileAsync(
                Clock, () => ReadAndPutAsync(key, owned, asked, cancellation), IsConflict, cancellation);
        }
    }

    /// <summary>Deletes the values that R replicas hold. Another client's concurrent write stays.</summary>
    /// <remarks>
    /// Waits for this client's earlier overwrites and removes of the key, reads the key, and then deletes with its
    /// context. Each step has its own timeout. In a linearizable bucket, the call reads again if another writer was first.
    /// </remarks>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    /// <returns>False if the key had no value. Nothing is written then.</returns>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<bool> RemoveAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        var remove = _options.IsNodeOwned ? RunAsync(settings) : InOrderAsync(key, kind: null, RunAsync, settings, cancellation);
        var removed = await remove.ConfigureAwait(false);
        return removed.IsDone ? removed.Value.IsFound : throw removed.Error;

        Task<DynamoResult<GetResult>> RunAsync(RequestSettings? asked) =>
            Conflicts.RetryWhileAsync(Clock, () => ReadAndDeleteAsync(key, asked, cancellation), IsConflict, cancellation);
    }

    /// <summary>As far as this client has heard.</summary>
    internal bool IsLinearizable(string bucket) => Site?.Directory?.State.IsLinearizable(bucket) == true;

    /// <summary>Runs a read and its write after this client's earlier ones of the key, or after one timeout.</summary>
    internal Task<T> InTurnAsync<T>(
        DynamoKey key, Func<RequestSettings, Task<T>> readAndWrite, RequestSettings? settings,
        CancellationToken cancellation) =>
        _turns.RunAsync(key, turn => readAndWrite(RequestSettings.InTurn(settings, turn)), MaxWait(settings), cancellation);

    /// <summary>A get of which only the context is valid.</summary>
    internal Task<DynamoResult<GetResult>> TryGetContextAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        ReadAsync(ResultForm.TryGet, key, RequestSettings.Fresh(settings), cancellation, isContextOnly: Level >= FeatureLevel.V060);

    private static bool IsConflict<T>(DynamoResult<T> result)
        where T : class => result.Error is DynamoConditionException;

    // Who has copied the value makes no difference to the write.
    private static RequestSettings KindOf(RequestSettings? settings) =>
        settings is { OwnsValue: true } ? settings with { OwnsValue = false } : settings ?? RequestSettings.Default;

    private Task<DynamoResult<T>> InOrderAsync<T>(
        DynamoKey key, object? kind, Func<RequestSettings, Task<DynamoResult<T>>> readAndWrite, RequestSettings? settings,
        CancellationToken cancellation)
        where T : class => _turns.WriteAsync(
            key, kind, turn => readAndWrite(RequestSettings.InTurn(settings, turn)), MaxWait(settings), cancellation);

    // An invalid timeout fails the operation's first request.
    private TimeSpan MaxWait(RequestSettings? settings) =>
        (settings?.Timeout ?? Timeout) is var timeout && IsValid(timeout) ? timeout : TimeSpan.Zero;

    // The next call's read must see a write that was sent, so the turn lasts until the response.
    private CancellationToken CancellationOfWrite(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return _options.IsNodeOwned ? cancellation : CancellationToken.None;
    }

    private async Task<DynamoResult<Overwrite>> ReadAndPutAsync(
        DynamoKey key, ReadOnlyMemory<byte> owned, RequestSettings? settings, CancellationToken cancellation)
    {
        var got = await TryGetContextAsync(key, settings, cancellation).ConfigureAwait(false);
        if (!got.IsDone) return new(null, got.Error);
        var context = got.Value.Context;
        var put = await WriteOwnedAsync(
            ResultForm.TryPut, key, owned, isDelete: false, context, settings, CancellationOfWrite(cancellation))
            .ConfigureAwait(false);
        return new(new Overwrite(context, put), put.Error);
    }

    /// <returns>What the key held.</returns>
    private async Task<DynamoResult<GetResult>> ReadAndDeleteAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation)
    {
        var got = await TryGetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
        if (got.Value is not { IsFound: true } held) return got;
        var deleted = await TryDeleteAsync(key, held.Context, settings, CancellationOfWrite(cancellation)).ConfigureAwait(false);
        return deleted.IsDone ? got : new(null, deleted.Error);
    }

    /// <summary>An overwrite's put, and the context that it has read.</summary>
    private sealed record Overwrite(DynamoContext Read, DynamoResult<PutResult> Result)
    {
        /// <summary>With the put's own context, a replaced caller could replace a value that it has never seen.</summary>
        public DynamoResult<PutResult> ForReplaced() => Result switch
        {
            { IsDone: true } => new(Result.Value with { Context = Read }, null),
            { Error: DynamoReplicationException late } =>
                new(null, new DynamoReplicationException(late.Message, late.Receipt with { Context = Read }, late.Missing)),
            _ => Result,
        };
    }
}
