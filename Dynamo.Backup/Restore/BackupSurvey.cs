using Dynamo.Core.Backup;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Collects the buckets of a backup's records, and compares their sizes with a cluster's limits.</summary>
internal sealed class BackupSurvey(RequestLimits limits, long nowMs)
{
    private (int Bytes, string Bucket) _maxKey = (0, "");
    private (int Bytes, string Bucket) _maxValue = (0, "");

    public HashSet<string> Buckets { get; } = new(StringComparer.Ordinal);

    /// <summary>For each bucket, the first reason why a linearizable bucket could not hold its keys.</summary>
    public Dictionary<string, string> NoRegisters { get; } = new(StringComparer.Ordinal);

    /// <summary>Some key is not deleted.</summary>
    public bool HasValues { get; private set; }

    /// <summary>The records that the restore skips as derived data.</summary>
    public long IndexEntries { get; set; }

    /// <summary>One sentence for each exceeded limit, with the size that would suffice.</summary>
    public IEnumerable<string> Excesses =>
        new[] { Excess("key", _maxKey, limits.MaxKeyBytes), Excess("value", _maxValue, limits.MaxValueBytes) }
            .OfType<string>();

    public void Add(BackupItem item)
    {
        var bucket = item.Key.Bucket;
        Buckets.Add(bucket);
        HasValues |= !item.Set.IsDeleted;
        if (!NoRegisters.ContainsKey(bucket) && RegisterOperation.WhyNoRegister(item.Key, item.Set, nowMs) is { } reason)
            NoRegisters[bucket] = reason;
        foreach (var sibling in item.Set.Siblings)
        {
            if (!sibling.IsLive(nowMs)) continue;
            if (item.Key.KeyBytes > _maxKey.Bytes) _maxKey = (item.Key.KeyBytes, bucket);
            if (IsTooLarge(sibling) && sibling.Value.Length > _maxValue.Bytes) _maxValue = (sibling.Value.Length, bucket);
        }
    }

    /// <summary>Drops deleted and expired data beyond the limits, which is no reason to refuse a restore.</summary>
    /// <returns>Null: nothing is left to write.</returns>
    public VersionSet? WithinLimits(BackupItem item) => item.Key.KeyBytes > limits.MaxKeyBytes ? null
        : item.Set.Siblings.Any(IsTooLarge) ? item.Set.WithoutExpired(nowMs) : item.Set;

    // Concurrent updates can merge a data type past the limit in any cluster, so it only has to fit a message.
    private bool IsTooLarge(Sibling sibling) =>
        sibling.Value.Length > Math.Max(limits.MaxValueBytes, sibling.IsTyped ? BackupItem.SliceBytes : 0);

    private static string? Excess(string subject, (int Bytes, string Bucket) max, int limit) => max.Bytes <= limit ? null
        : $"a {subject} in the bucket {max.Bucket} has {max.Bytes} bytes, but dynamo.limits.{subject}-bytes is {limit}";
}
