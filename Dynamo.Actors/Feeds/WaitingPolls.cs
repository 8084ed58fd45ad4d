using Akka.Actor;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Feeds;

/// <summary>
/// The polls that wait for a row. They count against the memory budget, but are no requests in flight. Only
/// <see cref="Changed"/> is thread-safe.
/// </summary>
/// <param name="notify">Called at the first change after each <see cref="TakeDue"/>.</param>
internal sealed class WaitingPolls(InFlightBudget budget, Action notify) : IDisposable
{
    // The poll, its sender and its entry here.
    private const int PollBytes = 1024;

    private readonly Lock _lock = new();
    private readonly List<Waiting> _polls = [];
    private readonly InFlightBudget.Lease _lease = budget.Open();
    private HashSet<string> _changed = [];

    public bool IsEmpty => _polls.Count == 0;

    /// <summary>The end of the shortest wait.</summary>
    public long NextDueMs => _polls.Min(waiting => waiting.DueMs);

    /// <inheritdoc cref="IFeedIndexes.Watch"/>
    public void Changed(string bucket)
    {
        bool isFirst;
        lock (_lock) isFirst = _changed.Add(bucket) && _changed.Count == 1;
        if (isFirst) notify();
    }

    /// <returns>False: the budget has no room.</returns>
    public bool TryAdd(Waiting waiting)
    {
        if (!_lease.TryAdmit(BytesOf(waiting))) return false;
        _polls.Add(waiting);
        return true;
    }

    /// <summary>Removes the polls that are new, whose buckets have changed, or whose wait is over.</summary>
    public List<Waiting> TakeDue(long nowMs)
    {
        HashSet<string> changed;
        lock (_lock) (changed, _changed) = (_changed, []);
        var due = _polls.FindAll(IsDue);
        _polls.RemoveAll(IsDue);
        _lease.Release(due.Sum(BytesOf));
        return due;

        bool IsDue(Waiting waiting) => waiting.IsNew || nowMs >= waiting.DueMs || changed.Contains(waiting.Poll.Bucket);
    }

    public void Dispose() => _lease.Dispose();

    private static long BytesOf(Waiting waiting) => PollBytes + waiting.Poll.Prefix.Length;

    /// <param name="DueMs">On the monotonic clock.</param>
    internal sealed record Waiting(FeedPoll Poll, IActorRef Consumer, long DueMs)
    {
        private readonly bool _wasConnected = ClientBacklog.Of(Consumer) is not null;

        /// <summary>The index has not been read for this poll yet.</summary>
        public bool IsNew { get; init; } = true;

        /// <summary>The client has closed its connection, so a response would only be logged as undeliverable.</summary>
        public bool HasLeft => _wasConnected && ClientBacklog.Of(Consumer) is null;
    }
}
