using Dynamo.Client.Proxy;
using Dynamo.Client.Timing;
using Dynamo.Client.Turns;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    // A node's own client orders only overwrites from this size on, whose siblings could fill the record.
    private const int MinBytesToTakeTurns = 4 << 10;

    internal KeyTurns Turns { get; }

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
        var overwrite = InOrderAsync(key, KindOf(settings), owned.Length, RunAsync, settings, cancellation);
        var (done, error) = await overwrite.ConfigureAwait(false);
        if (done is null) return new(null, error);
        return hasRun ? done.Result : done.ForReplaced();

        Task<DynamoResult<Overwrite>> RunAsync(RequestSettings? asked)
        {
            hasRun = true;
            return new Conflicts(Clock, cancellation).TryRunAsync(() => ReadAndPutAsync(key, owned, asked, cancellation));
        }
    }

    /// <summary>
    /// Deletes the values that R replicas hold. Another client's concurrent put stays, but a data type goes as a whole.
    /// </summary>
    /// <remarks>
    /// Waits for this client's earlier overwrites and removes of the key, reads the key, and then deletes with its
    /// context. Each step has its own timeout. In a linearizable bucket, the call reads again if another writer was first.
    /// </remarks>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    /// <returns>False if the key had no value. Nothing is written then.</returns>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<bool> RemoveAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        await RemoveWithReceiptAsync(key, settings, cancellation).ConfigureAwait(false) is not null;

    /// <returns>Null: the key had no value.</returns>
    internal async Task<PutResult?> RemoveWithReceiptAsync(DynamoKey key, RequestSettings? settings, CancellationToken cancellation)
    {
        var removal = await InOrderAsync(key, kind: null, valueBytes: 0, RunAsync, settings, cancellation).ConfigureAwait(false);
        return removal.OrThrow().Receipt;

        Task<DynamoResult<Removal>> RunAsync(RequestSettings? asked) =>
            new Conflicts(Clock, cancellation).TryRunAsync(() => ReadAndDeleteAsync(key, asked, cancellation));
    }

    internal bool HasLinearizableBuckets => State?.BucketTable.Linearizable.Count > 0;

    /// <summary>Runs a read and its write after this client's earlier ones of the key. It waits for one timeout at most.</summary>
    /// <inheritdoc cref="KeyTurns.RunAsync" path="/param"/>
    internal Task<DynamoResult<T>> InTurnAsync<T>(
        DynamoKey key, Turn<T> turn, Func<RequestSettings, Task<DynamoResult<T>>> readAndWrite, RequestSettings? settings,
        CancellationToken cancellation)
        where T : class
    {
        // An invalid timeout fails the operation's first request.
        var maxWait = settings?.Timeout is { } timeout && IsValid(timeout) ? timeout : Timeout;
        var asked = settings ?? RequestSettings.Default;
        return Turns.RunAsync(key, turn, waiters => readAndWrite(asked.InTurn(waiters)), maxWait, cancellation);
    }

    /// <summary>A get of which only the context is valid.</summary>
    internal Task<DynamoResult<GetResult>> TryGetContextAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        ReadAsync(ResultForm.TryGet, key, RequestSettings.Fresh(settings), cancellation, isContextOnly: true);

    // Who has copied the value makes no difference to the write.
    private static RequestSettings KindOf(RequestSettings? settings) =>
        settings is { Library.OwnsValue: true } ? settings.Owning(false) : settings ?? RequestSettings.Default;

    // An earlier remove would take the update with it, so the update waits for that. It is sent outside its turn, or the
    // updates of a hot key would never overlap again.
    private Task<T> ApplyInOrderAsync<T>(
        ResultForm<T> form, DynamoKey key, PutTerms terms, RequestSettings? settings, CancellationToken cancellation)
    {
        return Turns.IsBusy(key) ? WaitAndApplyAsync() : UpdateAsync(form, key, terms, settings, cancellation);

        async Task<T> WaitAndApplyAsync()
        {
            var nothing = Task.FromResult(new DynamoResult<PutTerms>(terms, null));
            var place = new Turn<PutTerms>(kind: nameof(ApplyAsync));
            var turn = await InTurnAsync(key, place, _ => nothing, settings, cancellation).ConfigureAwait(false);
            if (!turn.IsDone) return form.OrThrow(turn.Error);
            return await UpdateAsync(form, key, terms, settings, cancellation).ConfigureAwait(false);
        }
    }

    // The caller's task ends with its cancellation. A write that was sent keeps its turn until the response, because the
    // next call's read must see it.
    private Task<DynamoResult<T>> InOrderAsync<T>(
        DynamoKey key, object? kind, int valueBytes, Func<RequestSettings?, Task<DynamoResult<T>>> readAndWrite,
        RequestSettings? settings, CancellationToken cancellation)
        where T : class
    {
        var takesTurns = !_options.IsNodeOwned || valueBytes >= MinBytesToTakeTurns || this.IsLinearizable(key.Bucket);
        var write = takesTurns ? InTurnAsync(key, new Turn<T>(kind), readAndWrite, settings, cancellation) : readAndWrite(settings);
        return write.WaitAsync(cancellation);
    }

    private async Task<DynamoResult<Overwrite>> ReadAndPutAsync(
        DynamoKey key, ReadOnlyMemory<byte> owned, RequestSettings? settings, CancellationToken cancellation)
    {
        var got = await TryGetContextAsync(key, settings, cancellation).ConfigureAwait(false);
        if (!got.IsDone) return new(null, got.Error);
        var context = got.Value.Context;
        cancellation.ThrowIfCancellationRequested();
        var put = await WriteOwnedAsync(ResultForm.TryPut, key, owned, isDelete: false, context, settings, CancellationToken.None)
            .ConfigureAwait(false);
        return new(new Overwrite(context, put), put.Error);
    }

    private async Task<DynamoResult<Removal>> ReadAndDeleteAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation)
    {
        var got = await TryGetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
        if (!got.IsDone) return new(null, got.Error);
        if (!got.Value.IsFound) return new(new Removal(Receipt: null), null);
        cancellation.ThrowIfCancellationRequested();
        var removing = RequestSettings.Removing(settings, got.Value);
        var deleted = await TryDeleteAsync(key, got.Value.Context, removing, CancellationToken.None).ConfigureAwait(false);
        return new(new Removal(deleted.Value), deleted.Error);
    }

    /// <param name="Receipt">Null: the key had no value.</param>
    private sealed record Removal(PutResult? Receipt);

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
