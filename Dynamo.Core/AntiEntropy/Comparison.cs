namespace Dynamo.Core.AntiEntropy;

/// <summary>The result of comparing a partition with a peer.</summary>
internal enum Comparison
{
    /// <summary>This node now has every key that the peer held when the comparison began; after a push, the reverse.</summary>
    Equal,

    /// <summary>This node lacks most of the peer's keys, and the comparison has left them to a stream.</summary>
    NeedsStream,

    /// <summary>A record could not be read, the walk ended early, or the peer lacks most keys and must stream them itself.</summary>
    Skipped,

    Failed,
}
