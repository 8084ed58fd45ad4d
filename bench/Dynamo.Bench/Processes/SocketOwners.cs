using System.Net;
using System.Net.Sockets;

namespace Dynamo.Bench.Processes;

/// <summary>Tells which process is at the other end of a loopback connection.</summary>
internal static class SocketOwners
{
    // Columns of /proc/net/tcp.
    private const int LocalAddress = 1, RemoteAddress = 2, Inode = 9;
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <returns>The index of the process among the candidates; -1: it is none of them.</returns>
    public static int IndexOfCaller(Socket accepted, IReadOnlyList<int> candidates)
    {
        var links = Tables.Where(File.Exists).SelectMany(File.ReadLines)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(row => HasPortOf(row[LocalAddress], accepted.RemoteEndPoint))
            .Where(row => HasPortOf(row[RemoteAddress], accepted.LocalEndPoint))
            .Select(row => $"socket:[{row[Inode]}]")
            .ToHashSet();
        return candidates.ToList().FindIndex(process => HasAny(process, links));
    }

    private static bool HasPortOf(string address, EndPoint? end) =>
        end is IPEndPoint { Port: var port } && address.EndsWith($":{port:X4}", StringComparison.Ordinal);

    private static bool HasAny(int process, HashSet<string> links)
    {
        try
        {
            var descriptors = new DirectoryInfo($"/proc/{process}/fd").EnumerateFileSystemInfos();
            return descriptors.Any(descriptor => descriptor.LinkTarget is { } target && links.Contains(target));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended.
            return false;
        }
    }
}
