using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Backup;

/// <summary>The time at which the cluster's last complete backup began, in the gossiped state.</summary>
internal static class BackupAge
{
    /// <returns>Null: no backup has been announced.</returns>
    public static long? Of(ClusterState state, long nowMs) => state.Entries[EntryTag.LastBackup, ""] is { Version: > 0 } entry
        ? Math.Max(0, nowMs - new ByteReader(entry.Value).Count()) : null;

    /// <summary>The last announcement wins, so that one with a clock far ahead does not hide all later ones.</summary>
    public static ClusterState Note(ClusterState state, long ageMs, long nowMs)
    {
        var began = new ByteWriter();
        began.Count(Math.Max(0, nowMs - ageMs));
        var version = Math.Max(state.Entries[EntryTag.LastBackup, ""].Version + 1, nowMs);
        return state with { Entries = state.Entries.With(EntryTag.LastBackup, "", new(version, began.ToArray())) };
    }
}
