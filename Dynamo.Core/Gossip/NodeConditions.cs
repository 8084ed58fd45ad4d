namespace Dynamo.Core.Gossip;

/// <summary>The codes of the status warnings on which programs act.</summary>
[Flags]
internal enum NodeConditions : byte
{
    None = 0,
    WaitsForCluster = 1,

    /// <summary>The node waits with a store that is a copy.</summary>
    WaitsAsCopy = 2,

    /// <summary>Most of its ring rejects its configuration.</summary>
    IsRejected = 4,

    /// <summary>See <see cref="Replicas.HungDisks"/>.</summary>
    HasHungDisk = 8,
}
