using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Backup;

/// <summary>The time at which the cluster's last complete backup, or its last point, began. It is in the gossiped state.</summary>
internal sealed class BackupAge(string entryName)
{
    public static readonly BackupAge OfBackups = new(""), OfPoints = new("point");

    /// <returns>Null: none has been announced.</returns>
    public long? In(ClusterState state, long nowMs) => state.Entries[EntryTag.LastBackup, entryName] is { Version: > 0 } entry
        ? Math.Max(0, nowMs - new ByteReader(entry.Value).Count()) : null;

    /// <summary>The last announcement wins, so that one with a clock far ahead does not hide all later ones.</summary>
    public ClusterState Note(ClusterState state, long ageMs, long nowMs)
    {
        var began = new ByteWriter();
        began.Count(Math.Max(0, nowMs - ageMs));
        var version = Math.Max(state.Entries[EntryTag.LastBackup, entryName].Version + 1, nowMs);
        return state with { Entries = state.Entries.With(EntryTag.LastBackup, entryName, new(version, began.ToArray())) };
    }
}
