namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Finds the process at one end of a TCP connection on this machine, from /proc.</summary>
internal static class Sockets
{
    private const int LocalColumn = 1, RemoteColumn = 2, InodeColumn = 9;
    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <returns>The socket as the links in /proc/PID/fd name it. Null: the connection is closed.</returns>
    public static string? Between(int localPort, int remotePort)
    {
        var local = $":{localPort:X4}";
        var remote = $":{remotePort:X4}";
        return (
            from line in Tables.Where(File.Exists).SelectMany(File.ReadLines)
            where line.Contains(local, StringComparison.Ordinal)
            let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where columns[LocalColumn].EndsWith(local, StringComparison.Ordinal)
                && columns[RemoteColumn].EndsWith(remote, StringComparison.Ordinal)
            select $"socket:[{columns[InodeColumn]}]").FirstOrDefault();
    }

    public static bool IsHeldBy(int processId, string socket)
    {
        try
        {
            return Directory.GetFiles($"/proc/{processId}/fd").Any(link => new FileInfo(link).LinkTarget == socket);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended.
            return false;
        }
    }
}
