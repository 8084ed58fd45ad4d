using Dynamo.Client.Syntax;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>How far an index is.</summary>
/// <param name="State">Building, current or behind.</param>
/// <param name="KeysRead">The progress of a build; otherwise 0.</param>
/// <param name="Lag">The time since a follower was caught up, which is up to 20 seconds while idle; null: unknown.</param>
public sealed record IndexStatus(IndexState State, long KeysRead, TimeSpan? Lag)
{
    /// <summary>The status in words.</summary>
    public override string ToString() => State switch
    {
        IndexState.Building => $"building, {Plural.Keys(KeysRead)} read",
        IndexState.Behind => Lag is { } lag ? $"behind by {lag.TotalSeconds:0}s" : "behind",
        _ => "current",
    };

    internal static IndexStatus Of(IndexState state, long keysRead, long? lagMs) =>
        new(state, keysRead, lagMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null);
}
