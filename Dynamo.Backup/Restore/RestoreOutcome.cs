namespace Dynamo.Backup.Restore;

/// <summary>The effect of a restore on one key of the backup.</summary>
public enum RestoreOutcome
{
    /// <summary>A value from the backup became readable.</summary>
    Restored,

    /// <summary>The cluster already had the backup's values.</summary>
    Present,

    /// <summary>The cluster keeps another value, or a concurrent write of a linearizable key.</summary>
    LostToValue,

    /// <summary>The cluster keeps a newer delete. <see cref="RestoreOptions.Bucket"/> overrides deletes.</summary>
    LostToDelete,

    /// <summary>The backup's values have expired.</summary>
    Expired,

    /// <summary>The key is deleted in the backup.</summary>
    Tombstone,

    /// <summary>A newer delete or expired value in the backup replaced the cluster's value.</summary>
    Removed,

    /// <summary>Merged, but too few complete replicas responded to tell whether the value is readable.</summary>
    Unverified,

    /// <summary>Not restored: the key's values together exceed what a linearizable key can hold.</summary>
    TooLarge,
}
