using Dynamo.Core.Ring;

namespace Dynamo.Actors.Membership;

/// <summary>Outcomes of asks to peers, which coordinators record for the failure detector. Thread-safe.</summary>
internal sealed class PeerTraffic
{
    private readonly Lock _lock = new();
    private readonly HashSet<(NodeId Peer, bool IsAnswered)> _notes = [];
    private bool _isNoted;

    public void Note(NodeId peer, bool isAnswered)
    {
        lock (_lock) _notes.Add((peer, isAnswered));
        Volatile.Write(ref _isNoted, true);
    }

    /// <summary>Whether anything was noted since the last call.</summary>
    public bool TakeNoted() => Interlocked.Exchange(ref _isNoted, false);

    /// <summary>The outcomes noted for a peer since the last call.</summary>
    public (bool IsAnswered, bool IsFailed) Take(NodeId peer)
    {
        lock (_lock) return (_notes.Remove((peer, true)), _notes.Remove((peer, false)));
    }
}
