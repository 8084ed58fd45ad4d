using Dynamo.Client.Bulk;

namespace Dynamo.Client;

/// <summary>One write of a <see cref="BulkWrites">bulk call</see>.</summary>
public sealed class BulkWrite
{
    private BulkWrite(DynamoKey key, ReadOnlyMemory<byte> value, bool isRemove, RequestSettings? settings) =>
        (Key, Value, IsRemove, Settings) = (key, value, isRemove, settings);

    /// <summary>The key.</summary>
    public DynamoKey Key { get; }

    /// <summary>The new value; empty for a removal.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>True if the write removes the key.</summary>
    public bool IsRemove { get; }

    internal RequestSettings? Settings { get; }

    /// <summary>Replaces the key's values, like <see cref="IDynamoClient.OverwriteAsync"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The bulk call copies it when it takes the write from its stream.</param>
    /// <param name="settings">Overrides of the bucket's options.</param>
    public static BulkWrite Overwrite(DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null) =>
        new(key, value, isRemove: false, settings);

    /// <summary>Deletes the key's values, like <see cref="IDynamoClient.RemoveAsync"/>.</summary>
    public static BulkWrite Remove(DynamoKey key, RequestSettings? settings = null) =>
        new(key, default, isRemove: true, settings);

    internal BulkWrite WithOwnValue() =>
        Value.IsEmpty || Settings is { Library.OwnsValue: true } ? this : Overwrite(Key, Value.ToArray(), Settings);
}

/// <summary>The writes of a bulk call that have ended. They are always a prefix of the stream.</summary>
public readonly struct BulkProgress(long written, long failed)
{
    /// <summary>The writes that were acknowledged.</summary>
    public long Written => written;

    /// <summary>The writes that were rejected.</summary>
    public long Failed => failed;

    /// <summary>Those of the written and rejected writes that went to <see cref="BulkOptions.OnInDoubt"/>.</summary>
    public long InDoubt { get; init; }

    internal BulkProgress After(BulkOutcome outcome)
    {
        var rejected = outcome.Rejection is null ? 0 : 1;
        return new(written + 1 - rejected, failed + rejected) { InDoubt = InDoubt + (outcome.IsInDoubt ? 1 : 0) };
    }
}

/// <summary>The options of a bulk call. Its callbacks run one at a time, in the order of the stream.</summary>
public sealed class BulkOptions
{
    private const int MaxSingleWrites = 256;
    private readonly int? _maxInFlight;

    /// <summary>
    /// The writes that the call reads beyond its last progress; fewer if they add up to 8 MiB. The call sorts them into
    /// pages, so a low limit makes it slower. The default is 65,536, or 256 through a decorator, which gets single calls.
    /// </summary>
    public int MaxInFlight { get => _maxInFlight ?? PageWriter.Window; init => _maxInFlight = value; }

    /// <summary>
    /// How long a write is retried during an overload or outage. The default is one minute, and
    /// <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.
    /// </summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Called after each write.</summary>
    public Action<BulkProgress>? OnProgress { get; init; }

    /// <summary>Called for each rejected write, such as one that is too large. Null: the first one is thrown.</summary>
    public Action<BulkWrite, DynamoException>? OnFailure { get; init; }

    /// <summary>
    /// Called for each write that was repeated after an attempt with an unknown outcome. That attempt may still take
    /// effect, even after the key's later writes, and so leave a sibling or undo a removal.
    /// </summary>
    public Action<BulkWrite>? OnInDoubt { get; init; }

    internal int MaxInFlightOf(IDynamoClient client) => client.Undecorated is null ? _maxInFlight ?? MaxSingleWrites : MaxInFlight;
}
