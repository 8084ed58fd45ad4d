using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Backup.Restore;

/// <summary>Selects what a restore writes. By default the whole backup is merged by version.</summary>
public sealed record RestoreOptions
{
    /// <summary>
    /// Restores only this bucket, and undoes deletes: each key without a value in the cluster gets the values that it
    /// has in the backup. Keys with a value stay as they are.
    /// </summary>
    public string? Bucket { get; init; }

    /// <summary>Restores only the keys of <see cref="Bucket"/> that begin with these bytes.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>
    /// The bucket that receives the keys of <see cref="Bucket"/>, but not its feed or its indexes; null: the same bucket.
    /// </summary>
    public string? Into { get; init; }

    /// <summary>Runs all checks and counts the outcomes, but changes nothing in the cluster.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Receives the bucket options that the restore is about to set, and may throw to stop it.</summary>
    internal Action<IReadOnlyDictionary<string, BucketOptions>>? Approve { get; init; }

    /// <summary>The selection, for the audit log.</summary>
    internal string Flags => (Bucket is null ? "" : $" --bucket {Bucket}")
        + (Prefix.IsEmpty ? "" : $" --prefix {StorageKey.KeyText(Prefix.Span)}") + (Into is null ? "" : $" --into {Into}");

    /// <returns>Null if the options are valid.</returns>
    internal string? WhyInvalid() => Bucket is not null
        ? StorageKey.WhyNotBucket(Bucket) ?? StorageKey.WhyNotBucket(Into ?? Bucket)
        : Into is null && Prefix.IsEmpty ? null : "--prefix and --into require --bucket";

    internal StorageKey Destination(StorageKey key) => Into is null ? key : StorageKey.Of(Into, key.Key, key.SortKey);
}
