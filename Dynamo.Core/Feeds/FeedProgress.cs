using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Feeds;

/// <summary>A member's response to a poll. Times are the cluster's, in milliseconds since 1970.</summary>
/// <param name="RetainedUntilMs">Until then the member retains every tombstone that follows the page.</param>
/// <param name="IsBuilt">See <see cref="FeedIndex.IsBuilt"/>.</param>
internal sealed record FeedReport(
    FeedSetting Feed, long NowMs, long RetainedUntilMs, FeedRows Page, FeedShare Share, bool IsBuilt);

/// <summary>
/// A consumer's progress through the members' indexes. Decides when it is caught up, how long its cursor lives, and
/// whether enough members respond (docs/decisions/feeds-and-indexes.md).
/// </summary>
/// <param name="needsDeletes">False: the consumer goes on after its deadline, and may then miss deletes.</param>
internal sealed class FeedProgress(FeedCursor cursor, bool needsDeletes = true)
{
    private readonly Dictionary<NodeId, FeedLayout> _layouts = [];
    private readonly Dictionary<NodeId, FeedShare> _responding = [];
    private readonly Dictionary<NodeId, FeedShare> _ended = [];
    private readonly Dictionary<NodeId, (FeedShare Share, long UntilMs)> _retained = [];

    public FeedCursor Cursor { get; private set; } = cursor;

    /// <summary>Rises each time that the consumer is caught up. Note it before a poll is sent.</summary>
    public int Round { get; private set; }

    /// <summary>A page was read after the cursor's deadline.</summary>
    public bool MayLackDeletes { get; private set; }

    public IEnumerable<FeedLayout> Layouts => _layouts.Values.DistinctBy(layout => layout.Id);

    /// <summary>The members whose last request has succeeded cover every partition, once their indexes are built.</summary>
    public bool IsAvailable => Covers(_responding);

    /// <summary>A partition with too few responding members, under the newest layout; null: none is known.</summary>
    public (int Partition, int Needed, int Had)? Shortfall =>
        Layouts.MaxBy(layout => (layout.Ring.Epoch, layout.Generation))?.FirstUncovered(_responding);

    public FeedLayout? LayoutOf(NodeId member) => _layouts.GetValueOrDefault(member);

    public void Use(NodeId member, FeedLayout layout) => _layouts[member] = layout;

    /// <summary>Check each report before its rows are read.</summary>
    /// <returns>Null: the cursor is valid, as far as this member knows.</returns>
    public string? WhyExpired(FeedReport report) => FeedRules.WhyEnded(report.Feed, Cursor.FeedId)
        ?? (needsDeletes && report.NowMs > Cursor.DeadlineMs ? "the consumer fell behind by more than the feed's retention" : null);

    /// <summary>Extends a deadline that has passed, by the members' responses to a renewal.</summary>
    /// <returns>False: too few members have responded to decide.</returns>
    public bool TryRenew(IReadOnlyDictionary<NodeId, FeedReport> reports)
    {
        foreach (var (member, report) in reports) _retained[member] = (report.Share, report.RetainedUntilMs);
        ExtendDeadline();
        return Covers(reports.ToDictionary(entry => entry.Key, entry => entry.Value.Share));
    }

    /// <summary>The events of all rows in the report have been delivered.</summary>
    /// <param name="round">The <see cref="Round"/> when the poll was sent.</param>
    public void Passed(NodeId member, FeedReport report, int round)
    {
        MayLackDeletes |= report.NowMs > Cursor.DeadlineMs;
        Cursor = Cursor.At(member, report.Page.To);
        _responding[member] = report.Share;
        if (!report.IsBuilt) return;
        _retained[member] = (report.Share, report.RetainedUntilMs);
        // A row moves forward when its record changes, so only the end of an index proves that none is left.
        if (report.Page.IsEnd && round == Round) _ended[member] = report.Share;
    }

    public void Failed(NodeId member) => _responding.Remove(member);

    /// <summary>The member has left the cluster.</summary>
    public void Forget(NodeId member)
    {
        Cursor = Cursor with { Positions = Cursor.Positions.Remove(member) };
        _layouts.Remove(member);
        _responding.Remove(member);
    }

    /// <returns>True: the consumer is caught up, and the next round has begun.</returns>
    public bool TryEndRound()
    {
        if (!Covers(_ended)) return false;
        _ended.Clear();
        Round++;
        return true;
    }

    /// <summary>Moves the deadline to the latest time that a majority of each partition has promised.</summary>
    public void ExtendDeadline()
    {
        var members = new Dictionary<NodeId, FeedShare>();
        foreach (var (member, (share, untilMs)) in _retained.OrderByDescending(entry => entry.Value.UntilMs))
        {
            if (untilMs <= Cursor.DeadlineMs) return;
            members[member] = share;
            if (Covers(members)) Cursor = Cursor with { DeadlineMs = untilMs };
        }
    }

    // Any one layout will do: nothing moves before every member knows of the change.
    private bool Covers(Dictionary<NodeId, FeedShare> members) =>
        members.Count > 0 && Layouts.Any(layout => layout.FirstUncovered(members) is null);
}
