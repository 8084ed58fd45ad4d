using Dynamo.Client.Proxy;
using Dynamo.Core.Membership;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    // Concurrent overwrites leave a sibling each. From this size on, they could fill the record.
    private const int MinBytesToTakeTurns = 4 << 10;
    private readonly KeyTurns _overwrites;

    /// <summary>Replaces the values that R replicas hold. A concurrent write stays as a sibling.</summary>
    /// <remarks>
    /// Reads the context, then puts. Each step has its own timeout. A value of 4 KiB or more first waits, for up to one
    /// timeout, for this client's earlier overwrites of the key. In a linearizable bucket, any value waits, and the
    /// call reads again if another writer was first.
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
    public Task<DynamoResult<PutResult>> TryOverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        var owned = Owned(value, settings);
        var takesTurns = value.Length >= MinBytesToTakeTurns || IsLinearizable(key.Bucket);
        return takesTurns ? InTurnAsync(key, RetryAsync, settings, cancellation) : RetryAsync();

        Task<DynamoResult<PutResult>> RetryAsync() =>
            Conflicts.RetryWhileAsync(Clock, ReadAndPutAsync, put => put.Error is DynamoConditionException, cancellation);

        async Task<DynamoResult<PutResult>> ReadAndPutAsync()
        {
            var got = await TryGetContextAsync(key, settings, cancellation).ConfigureAwait(false);
            if (!got.IsDone) return new DynamoResult<PutResult>(null, got.Error);
            var put = WriteOwnedAsync(
                ResultForm.TryPut, key, owned, isDelete: false, got.Value.Context, settings, cancellation);
            return await put.ConfigureAwait(false);
        }
    }

    /// <summary>As far as this client has heard.</summary>
    internal bool IsLinearizable(string bucket) => Site?.Directory?.State.IsLinearizable(bucket) == true;

    /// <summary>Runs a read and its write after this client's earlier ones of the key, or after one timeout.</summary>
    internal Task<T> InTurnAsync<T>(
        DynamoKey key, Func<Task<T>> readAndWrite, RequestSettings? settings, CancellationToken cancellation)
    {
        var timeout = settings?.Timeout ?? Timeout;
        var isValid = timeout > TimeSpan.Zero && timeout <= LongestTimeout;
        return isValid ? _overwrites.RunAsync(key, readAndWrite, timeout, cancellation) : readAndWrite();
    }

    /// <summary>A get of which only the context is valid.</summary>
    internal Task<DynamoResult<GetResult>> TryGetContextAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        ReadAsync(ResultForm.TryGet, key, RequestSettings.Fresh(settings), cancellation, isContextOnly: Level >= FeatureLevel.V060);

    /// <summary>Deletes the values that R replicas hold. A concurrent write stays.</summary>
    /// <remarks>A get, then a delete with its context. Each has its own timeout. In a linearizable bucket, the call
    /// reads again if another writer was first.</remarks>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    /// <returns>False if the key had no value. Nothing is written then.</returns>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<bool> RemoveAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        return await Conflicts.RetryAsync(Clock, ReadAndDeleteAsync, cancellation).ConfigureAwait(false);

        async Task<bool> ReadAndDeleteAsync()
        {
            var got = await GetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
            if (got.IsFound) await DeleteAsync(key, got.Context, settings, cancellation).ConfigureAwait(false);
            return got.IsFound;
        }
    }
}
