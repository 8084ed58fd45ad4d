namespace Dynamo.Bench.Processes;

/// <summary>Finds the child processes of servers that fork, such as PostgreSQL's backends.</summary>
internal static class Forks
{
    // Positions in /proc/PID/stat, counted from the field after the program's name.
    private const int Parent = 1, UserTicks = 11, SystemTicks = 12, ReapedUserTicks = 13, ReapedSystemTicks = 14;

    public static int[] Of(IReadOnlyList<int> parents) =>
        [.. ReadAll().Where(process => parents.Contains(process.ParentId)).Select(process => process.Id)];

    /// <summary>The CPU time of all children, running or ended.</summary>
    public static TimeSpan CpuOf(IReadOnlyList<int> parents)
    {
        var ticks = 0L;
        foreach (var process in ReadAll())
        {
            if (parents.Contains(process.Id)) ticks += process.ReapedTicks;
            if (parents.Contains(process.ParentId)) ticks += process.Ticks;
        }
        return TimeSpan.FromSeconds(ticks / Counters.TicksPerSecond);
    }

    private static IEnumerable<ProcessStat> ReadAll()
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(folder), out var id) && Read(id) is { } process) yield return process;
        }
    }

    /// <returns>Null: the process has ended, or is hidden from this user.</returns>
    private static ProcessStat? Read(int id)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{id}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            var ticks = long.Parse(fields[UserTicks]) + long.Parse(fields[SystemTicks]);
            var reapedTicks = long.Parse(fields[ReapedUserTicks]) + long.Parse(fields[ReapedSystemTicks]);
            return new ProcessStat(id, int.Parse(fields[Parent]), ticks, reapedTicks);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="ReapedTicks">The CPU time of the children that have ended.</param>
    private sealed record ProcessStat(int Id, int ParentId, long Ticks, long ReapedTicks);
}
