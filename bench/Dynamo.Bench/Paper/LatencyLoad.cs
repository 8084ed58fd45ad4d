using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Client;

namespace Dynamo.Bench.Paper;

/// <summary>The latencies of one kind of request, in ms. A failed request counts with the time that it took.</summary>
internal sealed record LatencySummary(int Requests, int Failed, double Mean, double P999);

/// <summary>The latencies of one client.</summary>
internal sealed record ClientLatencies(LatencySummary Gets, LatencySummary Puts)
{
    public static IReadOnlyList<string> Headings { get; } =
        ["Gets, p99.9", "Puts, p99.9", "Gets, mean", "Puts, mean", "Gets; puts; failed"];

    public IEnumerable<string> Cells =>
    [
        $"{Gets.P999:0.0}", $"{Puts.P999:0.0}", $"{Gets.Mean:0.00}", $"{Puts.Mean:0.00}",
        $"{Gets.Requests:N0}; {Puts.Requests:N0}; {Gets.Failed + Puts.Failed:N0}",
    ];

    /// <summary>Each latency divided by that of another client.</summary>
    public IEnumerable<string> RatiosTo(ClientLatencies other) =>
    [
        $"{Gets.P999 / other.Gets.P999:0.00}", $"{Puts.P999 / other.Puts.P999:0.00}",
        $"{Gets.Mean / other.Gets.Mean:0.00}", $"{Puts.Mean / other.Puts.Mean:0.00}", "",
    ];
}

/// <summary>
/// Gets at a fixed rate, of which every second one is followed by a put of its key. The clients take turns get by get,
/// so that a stall of the machine affects them alike.
/// </summary>
internal sealed class LatencyLoad(
    LoadedSystem system, IReadOnlyList<IStoreClient> clients, CancellationToken cancellation)
{
    public const int GetsPerSecond = 600;
    public const int RequestsPerSecond = GetsPerSecond * 3 / 2;

    // Seconds at the fixed rate that are not measured, in which the nodes recover from the full load.
    private const int LeadIn = 2;

    /// <summary>Loads the data set, warms the cluster up, and measures.</summary>
    /// <returns>The latencies, in the order of the clients.</returns>
    public async Task<ClientLatencies[]> RunAsync(PaperOptions options)
    {
        await system.LoadAsync(system.Data.Keys);
        await system.RunForAsync(options.WarmUp, WarmUpAsync);
        await system.SettleAsync();
        await FixedRate.RunAsync(GetsPerSecond, GetsPerSecond * LeadIn, VisitAsync, cancellation);
        var visits = await FixedRate.RunAsync(GetsPerSecond, GetsPerSecond * options.Seconds, VisitAsync, cancellation);
        return [.. visits.GroupBy(visit => visit.Client).OrderBy(client => client.Key).Select(LatenciesOf)];
    }

    private static ClientLatencies LatenciesOf(IEnumerable<Visit> visits) =>
        new(SummaryOf(visits.Select(visit => visit.Get)), SummaryOf(visits.Select(visit => visit.Put).OfType<Sample>()));

    private static LatencySummary SummaryOf(IEnumerable<Sample> samples)
    {
        Sample[] sorted = [.. samples.OrderBy(sample => sample.Ms)];
        if (sorted.All(sample => sample.Error is not null))
            throw new BenchException($"all requests of one kind failed: {sorted.FirstOrDefault()?.Error}");
        var failed = sorted.Count(sample => sample.Error is not null);
        var p999 = sorted[(int)Math.Ceiling(0.999 * sorted.Length) - 1].Ms;
        return new LatencySummary(sorted.Length, failed, sorted.Average(sample => sample.Ms), p999);
    }

    private static async Task<Sample> TimeAsync(Func<Task> request)
    {
        var began = Stopwatch.GetTimestamp();
        string? error = null;
        try
        {
            await request();
        }
        catch (Exception e) when (e is DynamoException or HttpRequestException or TaskCanceledException)
        {
            error = e.Message;
        }
        return new Sample(Stopwatch.GetElapsedTime(began).TotalMilliseconds, error);
    }

    private async Task WarmUpAsync(string key)
    {
        var replace = await clients[Random.Shared.Next(clients.Count)].GetAsync(key);
        if (Random.Shared.Next(2) == 0) await replace(system.Data.NextValue());
    }

    // The keys are taken in turn, so that no put overlaps another of its key.
    private async Task<Visit> VisitAsync(int number)
    {
        var client = number % clients.Count;
        var writes = number / clients.Count % 2 == 0;
        var key = DataSet.KeyOf(number % system.Keys);
        Replace? replace = null;
        var get = await TimeAsync(async () => replace = await clients[client].GetAsync(key));
        if (!writes || replace is null) return new Visit(client, get, Put: null);
        var value = system.Data.NextValue();
        return new Visit(client, get, await TimeAsync(() => replace(value)));
    }

    private sealed record Sample(double Ms, string? Error);

    private sealed record Visit(int Client, Sample Get, Sample? Put);
}
