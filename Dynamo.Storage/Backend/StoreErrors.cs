using Dynamo.Core.Storage;

namespace Dynamo.Storage.Backend;

/// <summary>The two kinds of back-end failure, told apart by <see cref="StoreException.IsOfDisk"/>.</summary>
internal static class StoreErrors
{
    /// <summary>Why a compaction cannot remove the values that a snapshot still sees.</summary>
    public const string BackupRuns = "a backup or another long read was running, so compact again when it has ended";

    /// <summary>Stored bytes are wrong or missing. Other rows may be intact.</summary>
    public static StoreException Damaged(string store, string cause, byte[]? row = null, bool isOfWholeFile = false) =>
        new($"the store {store} is damaged ({cause})") { Row = row, IsOfWholeFile = isOfWholeFile };

    /// <summary>The disk is full, read-only or failing. Stored bytes are intact as far as known.</summary>
    public static StoreException DiskFailed(string store, string cause) =>
        new($"the disk of the store {store} failed ({Inodes.Explain(store, cause)})") { IsOfDisk = true };
}
