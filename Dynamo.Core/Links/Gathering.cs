using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>
/// The first step of a proof: each member reports that every write from before the start is on a primary. Under a
/// settled layout the members may do so one by one, as they come up.
/// </summary>
/// <param name="layout">The <c>Placement.SettledId</c>.</param>
/// <param name="excused">See <see cref="CleanStops.Excused"/>.</param>
internal sealed class Gathering(TimeSpan start, uint layout, NodeId? excused, IEnumerable<NodeId> members)
{
    private readonly SortedSet<NodeId> _open = [.. members];

    public TimeSpan Start => start;

    public uint Layout => layout;

    /// <summary>The member that has been stopped since the start. Every report confirms that.</summary>
    public NodeId? Excused { get; private set; } = excused;

    public IEnumerable<NodeId> Awaited => _open.Where(member => member != Excused);

    /// <summary>Null: a member has not reported, or the layout is not settled.</summary>
    public FinishedGathering? Finished => layout != 0 && _open.Count == 0 ? new(start, layout) : null;

    /// <summary>Whether the reports so far serve a proof that must begin at a time or later.</summary>
    public bool Serves(TimeSpan? due, uint current) => layout != 0 && layout == current && start >= due;

    /// <param name="stopped">The member that <see cref="CleanStops.Excused"/> names now.</param>
    public void Resume(NodeId? stopped, IEnumerable<NodeId> present)
    {
        Excused = stopped == Excused ? stopped : null;
        // A removal would have changed the layout, so absent members have left with a handoff.
        Reported([.. Awaited.Except(present)]);
    }

    /// <summary>Whether to ask again: the layout holds, and an awaited member responds but still has hints.</summary>
    public bool MayAdvance(uint current, IEnumerable<NodeId> responders) =>
        (layout == 0 || layout == current) && responders.Any(Awaited.Contains);

    public void Reported(IEnumerable<NodeId> members) => _open.ExceptWith(members);
}
