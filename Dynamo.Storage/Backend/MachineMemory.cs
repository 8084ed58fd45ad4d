namespace Dynamo.Storage.Backend;

/// <summary>Decides how much memory nodes take when dynamo.memory is auto.</summary>
/// <param name="Bytes">The container's limit, or else the machine's memory.</param>
internal readonly record struct MachineMemory(long Bytes, bool IsLimit)
{
    private const long MaxEmbeddedBytes = 1 << 30;

    /// <summary>.NET makes 75 % of a container's limit the heap limit.</summary>
    public static MachineMemory Current =>
        GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is long heap and > 0
            ? new(heap / 3 * 4, IsLimit: true)
            : new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, IsLimit: false);

    /// <summary>For dynamo-host. The other half of a machine is for the page cache, which holds compressed data.</summary>
    public long ForServer => IsLimit ? Bytes : Bytes / 2;

    /// <summary>For a node inside an application, which needs memory of its own.</summary>
    public long ForEmbedded => Math.Min(MaxEmbeddedBytes, Share(Bytes, 2));

    /// <summary>For each node of `dynamo up`.</summary>
    public long ForOneOf(int nodes) => Share(ForServer, nodes);

    /// <param name="budget">dynamo.memory, in bytes.</param>
    /// <returns>A warning; null: the budget fits.</returns>
    public string? WhyTooSmall(long budget)
    {
        // A limit that is derived from the heap's may be rounded down.
        if (budget - Bytes < 1 << 20) return null;
        var available = IsLimit ? "the process is limited to" : "the machine has";
        return $"dynamo.memory is {budget >> 20} MiB, but {available} {Bytes >> 20} MiB, so the node can run out of memory: "
            + "lower dynamo.memory, or set it to auto";
    }

    // Dividing never takes a node below the 128 MiB that it needs to start.
    private static long Share(long bytes, int parts) => Math.Max(bytes / parts, Math.Min(bytes, 128 << 20));
}
