namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    /// <summary>Replaces the values that R replicas hold. A concurrent write stays as a sibling.</summary>
    /// <remarks>A get, then a put with its context. Each has its own timeout.</remarks>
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
        var got = await TryGetAsync(key, settings, cancellation).ConfigureAwait(false);
        return got.IsDone
            ? await TryPutAsync(key, value, got.Value.Context, settings, cancellation).ConfigureAwait(false)
            : new DynamoResult<PutResult>(null, got.Error);
    }

    /// <summary>Deletes the values that R replicas hold. A concurrent write stays.</summary>
    /// <remarks>A get, then a delete with its context. Each has its own timeout.</remarks>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    /// <returns>False if the key had no value. Nothing is written then.</returns>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<bool> RemoveAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        var got = await GetAsync(key, settings, cancellation).ConfigureAwait(false);
        if (got.IsFound) await DeleteAsync(key, got.Context, settings, cancellation).ConfigureAwait(false);
        return got.IsFound;
    }
}
