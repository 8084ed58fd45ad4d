using System.Collections.Immutable;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol;

/// <summary>
/// Asks a node to fix what its store holds now; answered by <see cref="SnapshotState"/>, or <see cref="AdminRefused"/>. A node keeps up to eight
/// snapshots.
/// </summary>
/// <param name="Id">Chosen by the asker.</param>
/// <param name="Partitions">The snapshot is read in this many equal parts of the key space.</param>
internal sealed record TakeSnapshot(ulong Id, int Partitions) : IWireMessage;

/// <summary>
/// Makes a node veto all reaping until it takes the snapshot with this id, for a minute at most. Answered by
/// <see cref="ReapingHeld"/>, or <see cref="AdminRefused"/>. Nodes of 0.15.0 do not know it.
/// </summary>
/// <param name="IsRenewal">Extends a hold, and is refused if that has lapsed.</param>
internal sealed record HoldReaping(ulong Id, bool IsRenewal) : IWireMessage;

/// <param name="ClusterMs">The cluster's time, as the node knows it.</param>
/// <param name="MaxSkewMs">How far that time may be off.</param>
internal sealed record ReapingHeld(long ClusterMs, int MaxSkewMs) : IWireMessage;

/// <summary>Asks how far a snapshot is; answered as <see cref="TakeSnapshot"/> is.</summary>
internal sealed record SnapshotQuery(ulong Id) : IWireMessage;

/// <param name="Progress">Up to 1: then it can be read.</param>
/// <param name="Parts">All partitions that hold something, in order; empty before the end.</param>
/// <param name="Unreadable">Damaged records and hints, which cannot be read.</param>
internal sealed record SnapshotState(StoreId Store, double Progress, ImmutableArray<PartDigest> Parts, int Unreadable)
    : IWireMessage
{
    /// <summary>Some record has a sort key.</summary>
    public bool HasItems { get; init; }
}

/// <summary>For a finished snapshot; answered by <see cref="SnapshotCoverage"/>, or <see cref="AdminRefused"/>.</summary>
internal sealed record CoverageQuery(ulong Id) : IWireMessage;

internal sealed record SnapshotCoverage(ReplicaCoverage Coverage) : IWireMessage;

/// <summary>Clears a node's record of lost partitions; answered by <see cref="LossesAccepted"/>.</summary>
internal sealed record AcceptLosses : IWireMessage
{
    public static readonly AcceptLosses Instance = new();
}

internal sealed record LossesAccepted(int Partitions) : IWireMessage;

/// <summary>Reads a partition of a snapshot; answered by <see cref="RecordsPage"/>, or <see cref="AdminRefused"/>.</summary>
internal sealed record SnapshotRecordsRequest(ulong Id, int Partition, BackupPlace At) : IWireMessage;

/// <summary>Reads the hints that a node keeps for another one at this moment; answered by <see cref="RecordsPage"/>.</summary>
internal sealed record HintRecordsRequest(NodeId Owner, BackupPlace At) : IWireMessage;

internal sealed record RecordsPage(BackupPage Page) : IWireMessage;

/// <summary>The snapshot is no longer needed. There is no answer.</summary>
internal sealed record DropSnapshot(ulong Id) : IWireMessage;

/// <summary>
/// To a gossiper: announces a complete backup that began so long ago. The response is the
/// same message, with the age of the last backup that the node knows.
/// </summary>
/// <param name="AgeMs">Null: the request only asks, or the node knows of no backup.</param>
internal sealed record LastBackup(long? AgeMs) : IWireMessage;
