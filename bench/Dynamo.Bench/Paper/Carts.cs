using System.Collections.Concurrent;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Paper;

/// <summary>A get of a cart, and the put that replaces all versions that the get saw.</summary>
/// <param name="Versions">Null: the get failed, so there was no put.</param>
internal readonly record struct CartVisit(int? Versions, bool IsWritten);

/// <summary>The writers of shopping carts. Each request goes over HTTP to a random node.</summary>
internal sealed class Carts(RelayedCluster cluster, DataSet data, CancellationToken cancellation) : IDisposable
{
    public const int Count = 1000, VisitsPerSecond = 200, Robots = 4, VisitsPerRobotAndSecond = 10;
    private const string RobotsCart = "cart-robots";
    private const int FillTries = 20, FillInFlight = 16;
    private static readonly TimeSpan FillPause = TimeSpan.FromMilliseconds(500);

    private readonly HttpKeys _keys = new(cluster.Urls);
    private readonly ConcurrentDictionary<int, bool> _busy = new();

    /// <summary>Gives every cart a value.</summary>
    public Task FillAsync()
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = FillInFlight, CancellationToken = cancellation };
        var carts = Enumerable.Range(0, Count).Select(KeyOf).Append(RobotsCart);
        return Parallel.ForEachAsync(carts, options, async (cart, stop) =>
        {
            for (var tries = 1; !(await VisitAsync(cart)).IsWritten; tries++)
            {
                if (tries == FillTries) throw new BenchException($"{cart} could not be written in {FillTries} tries");
                await Task.Delay(FillPause, stop);
            }
        });
    }

    /// <summary>Visits the carts in turn at a fixed rate. A cart in use is skipped, so each has one writer.</summary>
    public async Task<IEnumerable<CartVisit>> ShopAsync(int seconds)
    {
        var visits = await FixedRate.RunAsync(VisitsPerSecond, VisitsPerSecond * seconds, VisitIfIdleAsync, cancellation);
        return visits.OfType<CartVisit>();
    }

    /// <summary>Lets a few writers share one cart.</summary>
    public async Task<IEnumerable<CartVisit>> RunRobotsAsync(int seconds)
    {
        var end = Task.Delay(TimeSpan.FromSeconds(seconds), cancellation);
        var robots = await Task.WhenAll(Enumerable.Range(0, Robots).Select(_ => RunRobotAsync(end)));
        return robots.SelectMany(visits => visits);
    }

    public void Dispose() => _keys.Dispose();

    private static string KeyOf(int cart) => $"cart-{cart}";

    // The pauses are random, so that the robots neither keep in step nor avoid each other.
    private async Task<List<CartVisit>> RunRobotAsync(Task end)
    {
        var visits = new List<CartVisit>();
        while (!end.IsCompleted)
        {
            visits.Add(await VisitAsync(RobotsCart));
            var pause = TimeSpan.FromSeconds(2 * Random.Shared.NextDouble() / VisitsPerRobotAndSecond);
            await Task.Delay(pause, cancellation);
        }
        return visits;
    }

    private async Task<CartVisit?> VisitIfIdleAsync(int number)
    {
        var cart = number % Count;
        if (!_busy.TryAdd(cart, true)) return null;
        var visit = await VisitAsync(KeyOf(cart));
        _busy.TryRemove(cart, out _);
        return visit;
    }

    private async Task<CartVisit> VisitAsync(string cart)
    {
        int? versions = null;
        try
        {
            var read = await _keys.GetAsync(cluster.AnyNode(), cart);
            versions = read.Versions;
            await _keys.PutAsync(cluster.AnyNode(), cart, data.NextValue(), read.Context);
            return new CartVisit(versions, IsWritten: true);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return new CartVisit(versions, IsWritten: false);
        }
    }
}
