using System.Diagnostics;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Tail;

/// <summary>
/// The benchmark runs in namespaces of its own. Its packet filter cannot touch the machine's traffic, its ports are always
/// free, and all its processes end with it.
/// </summary>
internal static class PrivateNetwork
{
    public const int LossPercent = 5;
    private const string OuterNetwork = "DYNAMO_BENCH_OUTER_NETWORK", Scratch = "DYNAMO_BENCH_FOLDER";

    public static bool IsEntered => Environment.GetEnvironmentVariable(OuterNetwork) is { } outer && outer != Current;

    /// <summary>A temporary folder, which the process outside deletes.</summary>
    public static string Folder => Environment.GetEnvironmentVariable(Scratch)!;

    private static string? Current => new FileInfo("/proc/self/ns/net").LinkTarget;

    /// <summary>Runs this program again, with the same arguments, in new namespaces.</summary>
    /// <returns>Its exit code.</returns>
    public static async Task<int> EnterAsync(CancellationToken cancellation)
    {
        var self = Environment.GetCommandLineArgs();
        string[] program = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, .. self] : [Environment.ProcessPath!, .. self[1..]];
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        var folder = Directory.CreateTempSubdirectory("dynamo-bench-");
        var start = new ProcessStartInfo("unshare", [.. user, "--net", "--pid", "--mount-proc", "--kill-child", .. program]);
        (start.Environment[OuterNetwork], start.Environment[Scratch]) = (Current, folder.FullName);
        start.Environment["TMPDIR"] = folder.FullName;
        try
        {
            using var inside = Servers.Start(start);
            await using var end = cancellation.Register(() => inside.Kill(entireProcessTree: true));
            await inside.WaitForExitAsync(CancellationToken.None);
            cancellation.ThrowIfCancellationRequested();
            return inside.ExitCode;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    public static Task StartLoopbackAsync() => Tool.RunAsync("ip", "link", "set", "lo", "up");

    /// <summary>Drops packets in both directions, at the ports of all TCP sockets that the process has now.</summary>
    public static async Task DropPacketsAsync(int process)
    {
        var sockets = (await Tool.RunAsync("ss", "-Htanp")).Split('\n').Where(line => line.Contains($"pid={process},", StringComparison.Ordinal));
        var ports = string.Join(", ", sockets.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3].Split(':')[^1]).Distinct());
        await Tool.RunAsync("nft", $$"""
            table inet loss {
                chain input {
                    type filter hook input priority 0
                    tcp sport { {{ports}} } numgen random mod 100 < {{LossPercent}} drop
                    tcp dport { {{ports}} } numgen random mod 100 < {{LossPercent}} drop
                }
            }
            """);
    }

    public static Task KeepPacketsAsync() => Tool.RunAsync("nft", "delete", "table", "inet", "loss");
}
