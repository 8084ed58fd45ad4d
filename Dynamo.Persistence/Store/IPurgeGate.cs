namespace Dynamo.Persistence.Store;

/// <summary>The state of the order of all events, as one pass of the purger has found it.</summary>
/// <param name="Exists">A sequencer has run in the bucket.</param>
/// <param name="Generation">The generation whose progress can be trusted; null: no sequencer was seen to advance.</param>
internal readonly record struct OrderStatus(bool Exists, long? Generation);

/// <summary>Tells the purger which events still wait for their offsets.</summary>
internal interface IPurgeGate
{
    /// <summary>Compares the sequencer's heartbeat with that of the previous call.</summary>
    Task<OrderStatus> GetStatusAsync();

    /// <summary>Whether the order was retired, or the bucket's feed is off.</summary>
    Task<bool> IsGivenUpAsync();

    /// <summary>The sequence number up to which the id's events have offsets in a generation.</summary>
    Task<long> GetProgressAsync(string id, long generation);
}
