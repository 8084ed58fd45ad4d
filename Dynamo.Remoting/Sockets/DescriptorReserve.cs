using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Dynamo.Remoting;

/// <summary>
/// Keeps inbound connections out of the top quarter of the process's file descriptors. Without a free descriptor the
/// store refuses writes, and .NET caches a failed assembly load until the process exits.
/// </summary>
/// <param name="listener">The listening address, for the warning.</param>
/// <param name="warn">Reports refusals, at most once a minute.</param>
internal sealed partial class DescriptorReserve(EndPoint listener, Action<string> warn)
{
    private const long WarnIntervalMs = 60_000;
    private static readonly int RlimitNofile = OperatingSystem.IsLinux() ? 7 : 8;
    private long _nextWarningMs;

    /// <summary>The process's limit of open files; <see cref="long.MaxValue"/> if it has none.</summary>
    public static long Descriptors => OperatingSystem.IsWindows() || GetLimit(RlimitNofile, out var limit) != 0
        ? long.MaxValue : long.CreateSaturating(limit.Soft);

    /// <summary>Call from one accept loop, and close a refused socket before accepting the next.</summary>
    public bool Admits(Socket accepted)
    {
        if (OperatingSystem.IsWindows() || GetLimit(RlimitNofile, out var limit) != 0) return true;
        // POSIX assigns the lowest free descriptor, so all below this one are in use.
        if ((nuint)accepted.SafeHandle.DangerousGetHandle() < limit.Soft / 4 * 3) return true;
        if (Environment.TickCount64 >= _nextWarningMs)
        {
            _nextWarningMs = Environment.TickCount64 + WarnIntervalMs;
            warn($"refusing connections to {listener}: 75% of the {limit.Soft} file descriptors are in "
                + "use. Close idle clients, or raise the limit (ulimit -n, LimitNOFILE)");
        }
        return false;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(nuint Soft, nuint Hard);
}
