using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Derives the sequencer's lag from the heartbeats that a process sees. Only the lag may be read concurrently.</summary>
internal sealed class SequencerLag(IRecords clock)
{
    /// <summary>A longer lag is a stall.</summary>
    public static readonly TimeSpan MaxHealthy = TimeSpan.FromSeconds(30);

    private long _coveredTicks = clock.Now.Ticks;

    /// <summary>The time since all events had offsets, whichever process runs the sequencer. At most this object's age.</summary>
    public TimeSpan Value => clock.Now - new TimeSpan(Volatile.Read(ref _coveredTicks));

    public SequencerHeartbeat? Seen { get; private set; }

    /// <returns>The heartbeat is new, and its sequencer has caught up at some time.</returns>
    public bool Observe(SequencerHeartbeat? heartbeat)
    {
        if (heartbeat == Seen) return false;
        // The first heartbeat that this process sees may be of any age.
        var isFresh = Seen is not null;
        Seen = heartbeat;
        if (!isFresh || heartbeat is not { Covered: > 0 }) return false;
        var covered = clock.Now - TimeSpan.FromMilliseconds(heartbeat.LagMs);
        Volatile.Write(ref _coveredTicks, Math.Max(_coveredTicks, covered.Ticks));
        return true;
    }
}
