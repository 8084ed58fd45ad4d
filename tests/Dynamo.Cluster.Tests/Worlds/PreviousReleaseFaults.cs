namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// The known faults of 0.10.0 that show while a node of that release awaits its upgrade. No later code can fix such a node, so a
/// world reports them as known, and passes. Empty this list when the previous release changes.
/// </summary>
internal static class PreviousReleaseFaults
{
    // The name of each fault, and its words in a failure.
    private static readonly (string Name, string Words)[] All =
    [
        ("saved-change-fails-as-unsaved", "no node has confirmed that it has saved the change"),
        ("bigger-machine-refuses-one-collection", "a coordinator of node"),
    ];

    /// <returns>Null: the failure is no known fault, or it began when no node of the previous release ran.</returns>
    public static string? NameOf(Failure failure, Logbook logbook)
    {
        if (logbook.OldNodesUntil is not { } until || failure.Start >= until) return null;
        return All.FirstOrDefault(fault => failure.Text.Contains(fault.Words, StringComparison.Ordinal)).Name;
    }
}
