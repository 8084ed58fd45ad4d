namespace Dynamo.Backup.Tests.Sweep;

/// <summary>The ways in which a call to a target goes wrong.</summary>
public enum TargetFault
{
    Fails,

    /// <summary>The call takes effect, and then reports a failure.</summary>
    LosesResponse,

    /// <summary>The call waits while another process makes a backup and prunes.</summary>
    Late,

    /// <summary>As <see cref="Late"/>, and the other process gets empty listings of the markers.</summary>
    LateAndUnseen,

    /// <summary>A listing is empty. This and the following faults affect only listings.</summary>
    Empty,

    /// <summary>A listing shows the state from before the previous command.</summary>
    Stale,

    /// <summary>A listing lacks its second half.</summary>
    CutShort,

    /// <summary>A listing lacks one file. If the fault lasts, that file is the manifest of the first new backup.</summary>
    Hole,
}

/// <summary>Deliberate bugs, each of which disables one safeguard.</summary>
public enum TargetMutation
{
    None,
    IndexNotStored,
    ProbesAlwaysListed,
    OwnMarkerAlwaysListed,

    /// <summary>A backup reads earlier parts as they once were, as if it did not verify them.</summary>
    DamageUnseen,

    /// <summary>The target reports neither temporary copies nor locks.</summary>
    LifetimesUnseen,

    /// <summary>Manifests have no founding ids, so that a cluster's name is its identity.</summary>
    FoundingsNotStored,

    /// <summary>Manifests do not say that they follow a possible loss.</summary>
    LossesNotStored,

    /// <summary>Manifests all count the same number of records, so that no backup seems to shrink.</summary>
    RecordsNotCounted,

    /// <summary>Manifests do not tell the parts of hints from those of replicas.</summary>
    HintsCounted,

    /// <summary>Manifests count tombstones as live records.</summary>
    TombstonesCounted,
}
