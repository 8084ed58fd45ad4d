using Dynamo.Core.Versioning;

namespace Dynamo.Core.Sessions;

/// <summary>What a session has seen of one key, and which answers it may therefore accept: none that shows less (read your writes, monotonic reads).</summary>
/// <param name="Clock">All writes that the session has seen of the key.</param>
/// <param name="IsFound">The key had a value when the session last saw it.</param>
/// <param name="Learned">When <paramref name="Clock"/> last grew.</param>
internal sealed record SeenKey(CausalContext Clock, bool IsFound, TimeSpan Learned)
{
    /// <summary>
    /// The cluster forgets a deleted key when its tombstone has stood for so long (dynamo.tombstones.grace, by default). A later write knows nothing of what was
    /// before, and is no old answer.
    /// </summary>
    public static readonly TimeSpan UntilForgotten = TimeSpan.FromMinutes(1);

    public static readonly SeenKey Nothing = new(CausalContext.Empty, false, TimeSpan.Zero);

    /// <param name="clock">The writes that an answer has seen; empty: its nodes know nothing of the key.</param>
    public bool Accepts(CausalContext clock, TimeSpan now)
    {
        if (clock.Covers(Clock)) return true;
        if (clock.IsEmpty && !IsFound) return true;
        var isOlder = !clock.IsEmpty && Clock.Covers(clock);
        return !isOlder && now - Learned >= UntilForgotten;
    }

    public SeenKey With(CausalContext clock, bool isFound, TimeSpan now) =>
        Clock.Covers(clock) ? this with { IsFound = isFound } : new SeenKey(Accepts(clock, now) ? clock : Clock.Join(clock), isFound, now);
}
