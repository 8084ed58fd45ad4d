using Dynamo.Core.Ring;

namespace Dynamo.Client.Bulk;

/// <summary>A write that a <see cref="PageWriter"/> has gathered. Its task ends with true if a page has carried it out.</summary>
/// <param name="key">Valid.</param>
/// <param name="bytes">About the size of the value.</param>
internal abstract class PagedWrite(DynamoKey key, long bytes) : TaskCompletionSource<bool>
{
    public DynamoKey Key => key;

    public StorageKey Stored { get; } = key.ToStorageKey();

    public long Bytes => bytes;

    /// <summary>The context to write with. Null: the write replaces what a read finds, in its key's turn.</summary>
    public DynamoContext? Context { get; init; }

    /// <summary>The call is ending, so the write must not be sent any more.</summary>
    public abstract bool IsAbandoned { get; }

    /// <summary>Called just before the write is sent, because a TTL may depend on the time.</summary>
    /// <returns>Null: it is no plain overwrite or removal.</returns>
    public abstract BulkWrite? Describe();

    /// <summary>A page has had an attempt with an unknown outcome.</summary>
    public abstract void RaiseDoubt();
}
