namespace Dynamo.Backup.Targets;

/// <summary>The state of a file that exists in a target.</summary>
/// <param name="IsArchived">The file cannot be read until it is restored from an archive storage class.</param>
/// <param name="Expires">The time at which a lifecycle rule deletes the file.</param>
/// <param name="IsTemporaryCopy">The file is archived, and readable only until its retrieved copy expires.</param>
/// <param name="LockedUntil">The end of the file's Object Lock retention, which may have passed.</param>
internal sealed record StoredFile(
    bool IsArchived = false, DateTimeOffset? Expires = null, bool IsTemporaryCopy = false, DateTimeOffset? LockedUntil = null);
