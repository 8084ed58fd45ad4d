namespace Dynamo.Backup.Format;

/// <summary>A backup cannot be written, read or restored; the message is one line that says why.</summary>
public sealed class BackupException : Exception
{
    public BackupException(string message)
        : base(message)
    {
    }

    public BackupException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>The name of the backup that holds what could be read, if a failed backup has stored one.</summary>
    public string? StoredBackup { get; internal init; }

    /// <summary>A file could not be written, so the target may be full.</summary>
    internal bool IsOfWrite { get; set; }
}
