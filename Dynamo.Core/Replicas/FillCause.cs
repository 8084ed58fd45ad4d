namespace Dynamo.Core.Replicas;

/// <summary>Why a node copies a partition from its peers.</summary>
internal enum FillCause
{
    /// <summary>A plan gives the node the partition.</summary>
    Move,

    /// <summary>The store may have lost writes that it had acknowledged.</summary>
    Gap,

    /// <summary>The copy counts as complete, but has missed so many writes that a stream is faster than repair.</summary>
    Lag,
}
