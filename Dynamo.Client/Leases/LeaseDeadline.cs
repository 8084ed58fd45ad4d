using Dynamo.Client.Timing;

namespace Dynamo.Client.Leases;

/// <summary>
/// The end of a lease on both of a client's clocks. The monotonic clock stands still while a machine is suspended, and
/// the wall clock can be set back.
/// </summary>
internal readonly record struct LeaseDeadline(TimeSpan Monotonic, DateTimeOffset Wall)
{
    public static LeaseDeadline After(TimeSpan time, ClientClock clock) => new(clock.Now + time, clock.UtcNow + time);

    /// <summary>The time left on the clock that is closer to the end. Zero or less: the lease has ended.</summary>
    public TimeSpan LeftOn(ClientClock clock)
    {
        var monotonic = Monotonic - clock.Now;
        var wall = Wall - clock.UtcNow;
        return monotonic < wall ? monotonic : wall;
    }
}
