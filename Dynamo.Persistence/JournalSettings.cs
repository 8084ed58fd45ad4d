using Akka.Configuration;
using Dynamo.Core.Ring;

namespace Dynamo.Persistence;

/// <summary>A journal's section of persistence.conf.</summary>
internal sealed record JournalSettings(
    string ConnectionString, string Bucket, int ValueBytes, TimeSpan PurgeDelay, bool HasSequencer, string? Serializer)
{
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    public static JournalSettings From(Config section)
    {
        section = section.WithFallback(DynamoPersistence.DefaultConfig.GetConfig(DynamoPersistence.JournalId));
        var bucket = BucketIn(section) ?? throw new ConfigurationException(
            "the journal has no bucket: pass the application's own to WithDynamoPersistence, or set bucket in the journal's "
            + "section. Existing journals without this setting are in the bucket persistence");
        if (StorageKey.WhyNotBucket(bucket) is { } reason)
            throw new ConfigurationException($"the persistence setting bucket is invalid: {reason}");
        var valueBytes = Read(
            section, "value-bytes", "from 1KiB to 8MiB", key => section.GetByteSize(key) ?? 0,
            bytes => bytes is >= 1 << 10 and <= 8 << 20);
        return new(
            section.GetString("connection-string", "") ?? "", bucket, (int)valueBytes,
            Interval(section, "purge-delay", minMs: 100),
            Read(section, "sequencer", "on or off", key => section.GetBoolean(key), _ => true),
            section.GetString("serializer", "") is { Length: > 0 } name ? name : null);
    }

    /// <returns>Null: the section names none, so no actor can use its journal.</returns>
    public static string? BucketIn(Config section) => section.GetString("bucket", "") is { Length: > 0 } bucket ? bucket : null;

    public static TimeSpan Interval(Config section, string name, int minMs) => Read(
        section, name, $"from {minMs}ms to 1d", key => section.GetTimeSpan(key),
        time => time.TotalMilliseconds >= minMs && time.TotalDays <= 1);

    private static T Read<T>(Config section, string name, string range, Func<string, T> read, Func<T, bool> isValid)
    {
        var message = $"the persistence setting {name} must be {range} (got '{section.GetString(name, "")}')";
        try
        {
            return read(name) is var value && isValid(value) ? value : throw new ConfigurationException(message);
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException or NotSupportedException)
        {
            throw new ConfigurationException(message, e);
        }
    }
}
