namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Something that an endurance run measures.</summary>
/// <param name="Name">As in the file of samples.</param>
/// <param name="Title">As in the chart and the report.</param>
internal sealed record Gauge(string Name, string Title)
{
    public static readonly Gauge Memory = new("memory-mb", "Memory (RSS), MB");
    public static readonly Gauge Disk = new("disk-mb", "Data folder, MB");
    public static readonly Gauge Descriptors = new("descriptors", "File descriptors");
    public static readonly Gauge Threads = new("threads", "Threads");

    /// <summary>Includes tombstones, which are too small to show on the disk if they are never reaped.</summary>
    public static readonly Gauge Records = new("records", "Records");

    public static readonly Gauge Latency = new("p99-ms", "99th percentile of each minute's requests, ms");
}

/// <param name="Minute">Since the load began.</param>
/// <param name="Source">A node's name, or "callers".</param>
internal sealed record Sample(double Minute, string Source, Gauge Gauge, double Value);
