using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>How to bring a log with lost events back to its last whole state.</summary>
/// <param name="Highest">The highest sequence number, which the repair keeps.</param>
/// <param name="KeptTo">The repair hides the events after this number.</param>
/// <param name="Missing">The numbers that the store lacks.</param>
/// <param name="Covers">Each gets a batch without events.</param>
/// <param name="Note">The note to store, or null.</param>
internal sealed record RepairPlan(
    long Highest, long KeptTo, NumberRange[] Missing, NumberRange[] Covers, DeletionNote? Note)
{
    /// <param name="head">The head.</param>
    /// <param name="note">The note, merged with the head's copy.</param>
    /// <param name="snapshot">The number of the latest whole snapshot, or 0.</param>
    /// <param name="highest">The confirmed end.</param>
    /// <param name="holes">The holes after the purged events, in ascending order.</param>
    public static RepairPlan Of(Head head, DeletionNote note, long snapshot, long highest, NumberRange[] holes)
    {
        var start = Math.Max(snapshot, head.Claim.Origin);
        var covered = note.CoveredIn(head);
        var purged = note.PurgedIn(head);
        if (start < Math.Min(covered, purged))
        {
            // A later snapshot is lost, and the events that it covered are purged.
            NumberRange[] rest = purged < highest ? [new(purged + 1, highest)] : [];
            return new(highest, start, [new(start + 1, purged), .. holes], rest, note with { Covered = snapshot });
        }

        var first = Array.FindIndex(holes, StopsRecovery);
        if (first < 0) return new(highest, highest, holes, holes, null);
        var keptTo = Math.Max(start, holes[first].First - 1);
        return new(highest, keptTo, holes, [.. holes[..first], new(holes[first].First, highest)], null);

        // A recovery replays the live events, and those deleted ones whose snapshot it lacks.
        bool StopsRecovery(NumberRange hole) =>
            hole.Last > Math.Max(start, head.Floor) || Math.Max(hole.First, start + 1) <= Math.Min(hole.Last, covered);
    }
}
