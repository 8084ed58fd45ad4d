using System.Diagnostics;

namespace Dynamo.Bench.Load;

/// <summary>An open loop: starts operations at a fixed rate, whether or not earlier ones have ended.</summary>
internal static class FixedRate
{
    /// <param name="start">Takes the operation's number, from 0.</param>
    /// <returns>The results, in the order of the numbers.</returns>
    public static async Task<T[]> RunAsync<T>(
        int perSecond, int count, Func<int, Task<T>> start, CancellationToken cancellation)
    {
        var started = new List<Task<T>>(count);
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (started.Count < count && await timer.WaitForNextTickAsync(cancellation))
        {
            var due = Math.Min(count, clock.Elapsed.TotalSeconds * perSecond);
            while (started.Count < due) started.Add(start(started.Count));
        }
        return await Task.WhenAll(started).WaitAsync(cancellation);
    }
}
