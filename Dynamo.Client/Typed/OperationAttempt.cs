namespace Dynamo.Client.Typed;

/// <summary>A conditional put of an operation, and what a later get proves about that put if it got no response.</summary>
/// <param name="Basis">The get from which the put was made.</param>
/// <param name="Change">The value after the operation.</param>
/// <param name="Log">The log in that value.</param>
/// <param name="CountBefore">The count of the basis's log. Earlier operations may share the put.</param>
/// <param name="MadeAt">By the client's monotonic clock, before the put was first sent.</param>
internal sealed record OperationAttempt<T>(GetResult Basis, Change<T> Change, OperationLog Log, long CountBefore, TimeSpan MadeAt)
{
    /// <summary>Whether nothing has written the key since the basis, so that the put may still take effect.</summary>
    public bool IsUnchanged(Versioned<T> current, TimeSpan now, TimeSpan tombstoneGrace)
    {
        if (Basis.IsFound || current.IsFound) return IsUnchanged(current);
        // The basis's own tombstone may have been reaped. That of a later delete stays for the grace period.
        var hasNoNewTombstone = current.Context == Basis.Context || current.Context.IsNone;
        return hasNoNewTombstone && now - MadeAt < tombstoneGrace;
    }

    /// <summary>As the other overload, for a key that is never deleted.</summary>
    public bool IsUnchanged(Versioned<T> current) => current.IsFound ? current.Context == Basis.Context : !Basis.IsFound;

    /// <summary>Judges a key that may have changed, and whose log lacks the operation's id.</summary>
    /// <param name="isFound">Whether the key has a value.</param>
    /// <param name="log">The log of that value.</param>
    /// <returns>Null: the put has not taken effect, and its condition can no longer hold.</returns>
    public string? WhyUnknown(bool isFound, OperationLog? log)
    {
        if (!isFound) return "the key has no value, and may have been deleted or have expired since";
        if (log is null) return "the value has no operation log";
        if (log.Id != Log.Id || log.Count < CountBefore) return "the value has another operation log";
        return log.WhyForgotten(passed: log.Count - CountBefore);
    }
}
