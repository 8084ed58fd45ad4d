using System.Globalization;

namespace Dynamo.Storage.Backend;

/// <summary>Decides how much memory nodes take when dynamo.memory is auto.</summary>
/// <param name="Bytes">The container's limit, or else the machine's memory.</param>
internal readonly record struct MachineMemory(long Bytes, bool IsLimit)
{
    private const long MaxEmbeddedBytes = 1 << 30;

    public static MachineMemory Current
    {
        get
        {
            var (settings, info) = (GC.GetConfigurationVariables(), GC.GetGCMemoryInfo());
            var heapLimit = Setting("GCHeapHardLimit");
            if (heapLimit == 0) return new(info.TotalAvailableMemoryBytes, IsLimit: false);
            // Under a heap limit, only this threshold reveals the container's limit or the machine's memory.
            var totalKiB = Math.Round(info.HighMemoryLoadThresholdBytes * 100.0 / Setting("GCHighMemPercent") / 1024);
            var total = (long)Math.Min(totalKiB * 1024, long.MaxValue);
            var isShareOfMachine = Setting("GCHeapHardLimitPercent") > 0 && !IsContainerLimit(total);
            return Of(heapLimit, total, isShareOfMachine);

            long Setting(string name) => settings.GetValueOrDefault(name) as long? ?? 0;
        }
    }

    /// <summary>For dynamo-host. The other half of a machine is for the page cache, which holds compressed data.</summary>
    public long ForServer => IsLimit ? Bytes : Bytes / 2;

    /// <summary>For a node inside an application, which needs memory of its own.</summary>
    public long ForEmbedded => Math.Min(MaxEmbeddedBytes, Share(Bytes, 2));

    /// <summary>For each node of `dynamo up`.</summary>
    public long ForOneOf(int nodes) => Share(ForServer, nodes);

    /// <summary>The heap may take three quarters of a budget, as .NET's default in a container does.</summary>
    /// <param name="total">The container's limit, or else the machine's memory.</param>
    /// <param name="isShareOfMachine">The heap limit is a percentage, and there is no container.</param>
    public static MachineMemory Of(long heapLimit, long total, bool isShareOfMachine)
    {
        var limit = heapLimit / 3 * 4;
        return isShareOfMachine && limit > total / 2 ? new(total, IsLimit: false) : new(Math.Min(limit, total), IsLimit: true);
    }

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

    // Only Linux is asked for the machine's memory. Elsewhere, the node takes the smaller share of a machine.
    private static bool IsContainerLimit(long total)
    {
        const string memoryInfo = "/proc/meminfo";
        if (!File.Exists(memoryInfo)) return false;
        var firstLine = File.ReadLines(memoryInfo).First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return firstLine is ["MemTotal:", var kiB, ..] && total < (long.Parse(kiB, CultureInfo.InvariantCulture) - 1024) << 10;
    }

    // Dividing never takes a node below the 128 MiB that it needs to start.
    private static long Share(long bytes, int parts) => Math.Max(bytes / parts, Math.Min(bytes, 128 << 20));
}
