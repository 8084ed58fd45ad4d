namespace Dynamo.Storage.Disk;

internal enum StorePhase
{
    /// <summary>The node starts, and the files are inspected.</summary>
    Starting,

    Serving,

    /// <summary>The back end is open, and refuses writes.</summary>
    Failed,

    /// <summary>The back end was closed after a failure, and the files are inspected.</summary>
    Reopening,
}

internal enum Finding
{
    Intact,
    NoStore,

    /// <summary>An older format, or the other engine.</summary>
    OtherFormat,

    /// <summary>The store opens as of a commit before its last acknowledged one.</summary>
    LostCommits,

    ReadError,
    CompactionError,

    /// <summary>A commit, flush or checkpoint failed.</summary>
    WriteError,

    /// <summary>Wrong bytes in a key range that can be rewritten in place.</summary>
    BoundedDamage,

    /// <summary>Other wrong bytes, or a missing file.</summary>
    Damage,
}

internal enum RecoveryStep
{
    Serve,
    Create,
    Convert,

    /// <summary>Serve nothing, and leave the files as they are.</summary>
    Refuse,

    /// <summary>Copy the readable records, also from beyond the damage in a log.</summary>
    Salvage,

    Warn,
    PauseCompactions,
    RewriteRange,
    StopWrites,

    /// <summary>Copy the readable records of the open back end, then reopen.</summary>
    Rebuild,

    Reopen,
}

/// <summary>
/// The state machine of start, reopen and repair. <see cref="StoreOpener"/> runs the steps of a closed store, and
/// <see cref="FaultMonitor"/> those of an open one. The cases are in tests/Dynamo.Storage.Tests/recovery.txt.
/// </summary>
internal static class Recovery
{
    /// <param name="isMarked">The operator has created the file is-a-copy.</param>
    /// <param name="canCopy">The disk has room for a second store.</param>
    public static RecoveryStep Next(StorePhase phase, Finding finding, bool isMarked, bool canCopy) => (phase, finding) switch
    {
        (StorePhase.Failed, Finding.Damage) when canCopy => RecoveryStep.Rebuild,
        (StorePhase.Failed, _) => RecoveryStep.Reopen,
        (_, Finding.Intact) => RecoveryStep.Serve,

        (StorePhase.Serving, Finding.ReadError) => RecoveryStep.Warn,
        (StorePhase.Serving, Finding.CompactionError) => RecoveryStep.PauseCompactions,
        (StorePhase.Serving, Finding.BoundedDamage) => RecoveryStep.RewriteRange,
        (StorePhase.Serving, Finding.Damage) when !canCopy => RecoveryStep.Warn,
        (StorePhase.Serving, _) => RecoveryStep.StopWrites,

        (StorePhase.Starting, Finding.NoStore) => RecoveryStep.Create,
        (StorePhase.Starting, Finding.OtherFormat) => RecoveryStep.Convert,
        (StorePhase.Starting, Finding.LostCommits) when isMarked && canCopy => RecoveryStep.Salvage,
        (StorePhase.Starting, Finding.Damage) when isMarked => RecoveryStep.Salvage,
        (_, Finding.LostCommits) when isMarked => RecoveryStep.Serve,
        _ => RecoveryStep.Refuse,
    };
}
