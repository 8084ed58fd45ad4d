using Dynamo.Client.DataTypes;
using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>The requests for callers that expect failures: each returns a <see cref="DynamoException"/> in place of throwing it.</summary>
public sealed partial class DynamoClient
{
    /// <summary>As <see cref="GetAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="GetAsync" path="/param"/>
    public Task<DynamoResult<GetResult>> TryGetAsync(DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        ReadAsync(ResultForm.TryGet, key, settings, cancellation);

    /// <summary>As <see cref="PutAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.TryPut, key, value, isDelete: false, context, settings, cancellation);

    /// <summary>As <see cref="DeleteAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryDeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.TryPut, key, default, isDelete: true, context, settings, cancellation);

    /// <summary>As <see cref="PutIfAbsentAsync"/>, with the failure in the result: a <see cref="DynamoConditionException"/> when the key has a value.</summary>
    /// <inheritdoc cref="PutIfAbsentAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutIfAbsentAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.TryPut, key, value, isDelete: false, DynamoContext.None, settings, cancellation, IfAbsent);

    /// <summary>As <see cref="PutIfUnchangedAsync"/>, with the failure in the result: a <see cref="DynamoConditionException"/> when someone else was first.</summary>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.TryPut, key, value, isDelete: false, context, settings, cancellation, IfUnchanged);

    /// <summary>As <see cref="DeleteIfUnchangedAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryDeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.TryPut, key, default, isDelete: true, context, settings, cancellation, IfUnchanged);

    /// <summary>As <see cref="ApplyAsync"/>, with the failure in the result.</summary>
    /// <inheritdoc cref="ApplyAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryApplyAsync(DynamoKey key, DynamoUpdate update, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        ApplyInOrderAsync(ResultForm.TryPut, key, NotNull.Of(update).Terms, settings, cancellation);
}
