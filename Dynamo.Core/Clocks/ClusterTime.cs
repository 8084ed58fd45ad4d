namespace Dynamo.Core.Clocks;

/// <summary>
/// The time by which values expire, as offsets from this node's monotonic clock. Results are milliseconds since 1970.
/// The offsets differ only while a starting node cannot tell which clock is right; each use then takes the bound that
/// keeps values alive.
/// </summary>
/// <param name="IsConfirmed">The clocks of a majority of the members agree with this time.</param>
internal sealed record ClusterTime(long MinOffsetMs, long MaxOffsetMs, bool IsConfirmed)
{
    /// <summary>The time that decides whether a value has expired.</summary>
    public long NowMs(TimeSpan monotonic) => (long)monotonic.TotalMilliseconds + MinOffsetMs;

    /// <summary>The time from which the TTL of a new value counts.</summary>
    public long TtlStartMs(TimeSpan monotonic) => (long)monotonic.TotalMilliseconds + MaxOffsetMs;

    /// <summary>Values that expired by this time may be buried; null: bury nothing.</summary>
    public long? BurialCutoffMs(TimeSpan monotonic, TimeSpan maxSkew) =>
        IsConfirmed ? NowMs(monotonic) - (long)maxSkew.TotalMilliseconds : null;
}
