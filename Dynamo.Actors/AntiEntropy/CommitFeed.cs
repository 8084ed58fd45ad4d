using Dynamo.Core.Storage;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>
/// Commits that the trees do not include yet. They come by the thousand a second and the trees need not be current, so the consumer is notified only once per
/// batch and can let more accumulate.
/// </summary>
internal sealed class CommitFeed(Action tell)
{
    private readonly Lock _lock = new();
    private List<Committed> _waiting = [];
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
            _last = committed.Number;
            if (committed.Changes.IsEmpty && !committed.IsReset) return;
            isFirst = _waiting.Count == 0;
            _waiting.Add(committed);
        }
        if (isFirst) tell();
    }

    /// <summary>Takes all waiting commits; the next one to arrive notifies again.</summary>
    /// <returns>Those that changed a record, in order; and the number of the last commit.</returns>
    public (List<Committed> Commits, long Last) TakeAll()
    {
        lock (_lock)
        {
            var taken = _waiting;
            _waiting = new List<Committed>(taken.Count);
            return (taken, _last);
        }
    }
}
