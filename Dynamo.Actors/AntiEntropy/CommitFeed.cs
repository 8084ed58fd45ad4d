using Dynamo.Core.Storage;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>
/// Changes that the trees do not include yet. They come by the thousand a second and the trees need not be current, so the consumer is notified only once per
/// batch and can let more accumulate.
/// </summary>
internal sealed class CommitFeed(Action tell)
{
    private readonly Lock _lock = new();
    private List<(long Commit, RecordChange Change)> _waiting = [];
    private List<(long Commit, RecordChange Change)> _taken = [];
    private long _last;

    /// <summary>The number of the last commit.</summary>
    public long Last
    {
        get
        {
            lock (_lock) return _last;
        }
    }

    /// <summary>Called on the store's thread.</summary>
    public void Add(Committed committed)
    {
        bool isFirst;
        lock (_lock)
        {
            var before = _waiting.Count;
            foreach (var change in committed.Changes)
                if (change.Digests != 0) _waiting.Add((committed.Number, change));
            _last = committed.Number;
            isFirst = before == 0 && _waiting.Count > 0;
        }
        if (isFirst) tell();
    }

    /// <summary>Takes all waiting changes; the next one to arrive notifies again.</summary>
    /// <returns>The changes, in order, until the next call; and the number of the last commit.</returns>
    public (List<(long Commit, RecordChange Change)> Changes, long Last) TakeAll()
    {
        lock (_lock)
        {
            (_waiting, _taken) = (_taken, _waiting);
            _waiting.Clear();
            return (_taken, _last);
        }
    }
}
