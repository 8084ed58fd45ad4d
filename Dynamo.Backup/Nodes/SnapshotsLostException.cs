namespace Dynamo.Backup.Nodes;

/// <summary>Restarts have cost a backup too many snapshots, and new ones may suffice.</summary>
internal sealed class SnapshotsLostException() : Exception("nodes have restarted, and lost their snapshots");
