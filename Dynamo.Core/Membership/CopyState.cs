using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>Why a node copies a partition from its peers.</summary>
public enum FillCause
{
    /// <summary>A plan gives the node the partition.</summary>
    Move,

    /// <summary>The store may have lost writes that it had acknowledged.</summary>
    Gap,

    /// <summary>The copy counts as complete, but has missed so many writes that a stream is faster than repair.</summary>
    Lag,
}

/// <summary>Whether a node's copy of a partition holds every write that the node must hold.</summary>
internal abstract record CopyState
{
    private CopyState()
    {
    }

    public sealed record Complete : CopyState
    {
        public static readonly Complete Instance = new();
    }

    /// <summary>The copy takes writes, and counts in no read.</summary>
    /// <param name="Sources">The nodes that may hold the missing writes.</param>
    public sealed record Filling(ImmutableArray<NodeId> Sources, FillCause Cause) : CopyState;

    /// <summary>The fill had no complete source. The copy serves, and no backup passes until an operator accepts the loss.</summary>
    /// <param name="UpToN">The largest N whose buckets may lack writes.</param>
    public sealed record Lost(int UpToN) : CopyState;
}
