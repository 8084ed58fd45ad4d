using System.Net;
using System.Net.Sockets;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Local;

/// <summary>Finds free loopback ports for nodes. A port that is free now may be taken a moment later.</summary>
internal static class LocalPorts
{
    /// <summary>
    /// The first of <paramref name="count"/> consecutive free ports. They lie below those that operating systems give to outgoing connections:
    /// one of these could take a port before its node listens.
    /// </summary>
    /// <exception cref="FailedException">No such range was found.</exception>
    public static int FirstOf(int count)
    {
        for (var tries = 0; tries < 100; tries++)
        {
            var first = Random.Shared.Next(10_000, 31_000);
            if (Enumerable.Range(first, count).All(IsFree)) return first;
        }
        throw new FailedException($"could not find {count} consecutive free ports");
    }

    /// <summary>Free ports from <paramref name="first"/> on, where those of <paramref name="taken"/> count as in use.</summary>
    /// <exception cref="FailedException">There are not so many.</exception>
    public static IReadOnlyList<int> From(int first, int count, IReadOnlySet<int> taken)
    {
        int[] free = [.. Enumerable.Range(first, 65536 - first).Where(p => !taken.Contains(p) && IsFree(p)).Take(count)];
        return free.Length == count ? free : throw new FailedException($"could not find {count} free ports starting at {first}");
    }

    public static bool IsFree(int port)
    {
        try
        {
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
