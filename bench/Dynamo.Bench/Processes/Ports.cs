using Dynamo.Cli.Local;

namespace Dynamo.Bench.Processes;

/// <summary>Chooses the servers' loopback ports. A port that is free now may be taken a moment later.</summary>
internal static class Ports
{
    // `dynamo up` puts a node's HTTP port 1,000 above its own, so all ports are from 26000 to 27999.
    private const int First = 26_000, Last = 26_900;
    private const int Tries = 100;

    /// <summary>The first of so many consecutive free ports.</summary>
    /// <exception cref="BenchException">No such range was found.</exception>
    public static int FirstOf(int count)
    {
        for (var tries = 0; tries < Tries; tries++)
        {
            var first = Random.Shared.Next(First, Last - count);
            if (Enumerable.Range(first, count).All(LocalPorts.IsFree)) return first;
        }
        throw new BenchException($"there are no {count} consecutive free ports from {First} to {Last}");
    }
}
