namespace Dynamo.Core.Versioning;

/// <summary>What must be true of a key for a put to be carried out. The numbers are part of the wire form.</summary>
internal enum PutCondition : byte
{
    None = 0,

    /// <summary>The key has no value: it was never written, or it is deleted or expired.</summary>
    IfAbsent = 1,

    /// <summary>The put's context has seen all siblings of the key, so that the put replaces them and makes no sibling.</summary>
    IfContext = 2,
}

internal static class PutConditions
{
    internal const string Gone = "the key was deleted or has expired since the context was read";

    /// <summary>Widens the context of a put whose condition holds, so that the put leaves no false sibling.</summary>
    public static Write Extend(this PutCondition condition, Write write, VersionSet held)
    {
        // A resent put replaces the copy that another coordinator stored, and everything that copy replaced.
        if (held.Holding(write.WriteId) is { } copy) return write with { Context = held.SeenBy(write.Context, copy.Dot) };
        // An absent key may still have tombstones.
        return condition == PutCondition.IfAbsent ? write with { Context = write.Context.Join(held.Clock) } : write;
    }

    /// <summary>
    /// Why the condition does not hold for a key that is known to have no version. A context that has seen one is then
    /// older than a delete or an expiry whose tombstone has been reaped. A delete may be repeated, so it is not refused.
    /// </summary>
    internal static string? WhyNotOnAbsentKey(this PutCondition condition, VersionSet held, Write write) =>
        condition == PutCondition.IfContext && !write.IsTombstone && !held.Clock.Covers(write.Context)
            ? Gone : null;

    /// <summary>Why the condition does not hold; null: it holds, or the write is here already and met it when it came.</summary>
    /// <param name="held">The key's set, as far as it is known here.</param>
    public static string? WhyNot(this PutCondition condition, VersionSet held, Write write, long nowMs)
    {
        if (held.Holding(write.WriteId) is not null) return null;
        switch (condition)
        {
            case PutCondition.IfAbsent:
                var live = held.Siblings.Count(s => s.IsLive(nowMs));
                return live == 0 ? null : $"the key has {(live == 1 ? "a value" : $"{live} values")}";
            case PutCondition.IfContext:
                var unseen = held.Siblings.Count(s => !s.IsProposal && !write.Context.Covers(s.Dot));
                if (unseen == 0) return WhyNoExpiry(held, write, nowMs);
                return $"the key has {(unseen == 1 ? "a write" : $"{unseen} writes")} that the context has not seen";
            default:
                return null;
        }
    }

    // A put that takes its expiry from the value that was read needs that value. It must not bring an expired one back.
    private static string? WhyNoExpiry(VersionSet held, Write write, long nowMs)
    {
        if (write.Expiry == ExpiryRule.Set) return null;
        if (!held.Clock.Covers(write.Context)) return "the replicas that responded lack a write that the context has seen";
        return held.IsGone(nowMs) ? Gone : null;
    }
}
