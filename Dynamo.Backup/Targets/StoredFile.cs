namespace Dynamo.Backup.Targets;

/// <summary>The state of a file that exists in a target.</summary>
/// <param name="IsArchived">The file cannot be read until it is restored from an archive storage class.</param>
/// <param name="Expires">The time at which a lifecycle rule deletes the file.</param>
internal sealed record StoredFile(bool IsArchived = false, DateTimeOffset? Expires = null);
