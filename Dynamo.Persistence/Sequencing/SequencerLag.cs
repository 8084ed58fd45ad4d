using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Derives the sequencer's lag from the heartbeats that a process sees. Only the lag may be read concurrently.</summary>
internal sealed class SequencerLag(IRecords clock)
{
    /// <summary>A longer lag is a stall.</summary>
    public static readonly TimeSpan MaxHealthy = TimeSpan.FromSeconds(30);

    private const int MaxRemembered = 8;

    private readonly Queue<SequencerHeartbeat?> _earlier = [];
    private long _coveredTicks = clock.Now.Ticks;

    /// <summary>The time since all events had offsets, whichever process runs the sequencer. At most this object's age.</summary>
    public TimeSpan Value => clock.Now - new TimeSpan(Volatile.Read(ref _coveredTicks));

    public SequencerHeartbeat? Seen { get; private set; }

    /// <summary>A failed write may stay on a minority, so reads can alternate between old heartbeats.</summary>
    public bool IsNew(SequencerHeartbeat? heartbeat) => heartbeat != Seen && !_earlier.Contains(heartbeat);

    /// <returns>The heartbeat is new, and its sequencer has caught up at some time.</returns>
    public bool Observe(SequencerHeartbeat? heartbeat)
    {
        if (heartbeat == Seen) return false;
        // The first heartbeat that this process sees may be of any age.
        var isFresh = Seen is not null && IsNew(heartbeat);
        if (!_earlier.Contains(Seen)) _earlier.Enqueue(Seen);
        if (_earlier.Count > MaxRemembered) _earlier.Dequeue();
        Seen = heartbeat;
        if (!isFresh || heartbeat is not { Covered: > 0 }) return false;
        var covered = clock.Now - TimeSpan.FromMilliseconds(heartbeat.LagMs);
        Volatile.Write(ref _coveredTicks, Math.Max(_coveredTicks, covered.Ticks));
        return true;
    }
}
