using Dynamo.Core.Requests;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Lets the puts of a key with a large record run one at a time. Each put stores and replicates all siblings, so many
/// at once would fill the queues that other keys share.
/// </summary>
internal sealed class HeavyKeys
{
    /// <summary>The size of a value or record from which its key is heavy.</summary>
    public const int MinBytes = 32 << 10;

    private readonly Dictionary<StorageKey, Lane> _lanes = [];

    public int WaitingCount { get; private set; }

    public IEnumerable<ClientCall> Waiting => _lanes.Values.SelectMany(lane => lane.Waiting);

    public bool IsBusy(StorageKey key) => _lanes.Count > 0 && _lanes.TryGetValue(key, out var lane) && lane.IsBusy;

    /// <summary>Makes later puts of a heavy key wait for this put's reply.</summary>
    public void Hold(StorageKey key, Coordination put, long bytes)
    {
        if (_lanes.Count > 0 && _lanes.TryGetValue(key, out var lane)) lane.Put = put;
        else if (bytes >= MinBytes) _lanes.Add(key, new Lane { Put = put });
    }

    /// <param name="call">Its key is busy.</param>
    public void Enqueue(ClientCall call)
    {
        _lanes[call.Request.Key].Waiting.Enqueue(call);
        WaitingCount++;
    }

    /// <returns>A put whose key is free or whose deadline has passed.</returns>
    public ClientCall? TakeNext(TimeSpan now)
    {
        foreach (var (key, lane) in _lanes)
        {
            if (lane.Waiting.TryPeek(out var call) && (!lane.IsBusy || now >= call.Deadline))
            {
                WaitingCount--;
                return lane.Waiting.Dequeue();
            }
            if (!lane.IsBusy) _lanes.Remove(key);
        }
        return null;
    }

    private sealed class Lane
    {
        public required Coordination Put { get; set; }
        public Queue<ClientCall> Waiting { get; } = [];
        public bool IsBusy => !Put.IsReplied && !Put.IsOver;
    }
}
