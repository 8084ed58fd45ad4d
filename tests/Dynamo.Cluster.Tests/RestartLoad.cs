using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// Gets, puts, conditional puts and linearizable swaps from a busy client, idle clients and HTTP callers. Each key has one
/// writer, so every request must succeed, and the shared checker judges the responses.
/// </summary>
internal sealed class RestartLoad : IAsyncDisposable
{
    private const int RequestsPerCaller = 25;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Workload _workload;
    private readonly HttpEndpoint _http;
    private readonly Task _running;
    private readonly int _rate;
    private int _requests;

    /// <param name="rate">Requests a second, half from the busy client and half over HTTP.</param>
    public RestartLoad(DynamoClient busy, IEnumerable<DynamoClient> idle, int httpPort, int rate)
    {
        var buckets = new Dictionary<string, BucketOptions>
        {
            [Workload.Plain] = BucketOptions.Default,
            [Workload.Registers] = LinearizableSwitch.Pinned(BucketOptions.Default),
        };
        var history = new History(buckets, () => Now) { Ended = _ => Interlocked.Increment(ref _requests) };
        _rate = rate;
        _http = new HttpEndpoint([httpPort]);
        _workload = new Workload(history, [EndpointOf(busy), _http], _ => Task.CompletedTask) { HasItems = false };
        var busyCallers = Enumerable.Range(0, rate / RequestsPerCaller)
            .Select(i => CallAsync(_workload.Endpoints[i % 2], TimeSpan.FromSeconds(1.0 / RequestsPerCaller)));
        // These pauses outlast a drain, and differ so that some requests meet the last moment of a stop.
        var idleCallers = idle.Select((client, i) => CallAsync(EndpointOf(client), TimeSpan.FromMilliseconds(1500 + (70 * i))));
        _running = Task.WhenAll([.. busyCallers, .. idleCallers]);
    }

    public double Now => _clock.Elapsed.TotalSeconds;

    public int Requests => Volatile.Read(ref _requests);

    /// <summary>Waits for the requests of five seconds.</summary>
    public Task GoesOnAsync(TimeSpan limit)
    {
        var enough = Requests + (5 * _rate);
        return Waiting.UntilAsync(() => Task.FromResult(Requests >= enough), limit);
    }

    /// <param name="stops">During these, every get must see its caller's put, although its quorum is sloppy.</param>
    /// <returns>The failed requests and the broken promises.</returns>
    public async Task<string[]> FinishAsync(IReadOnlyList<(double Start, double End)> stops)
    {
        _workload.IsOver = true;
        await _running;
        return
        [
            .. _workload.History.Operations.Where(operation => !operation.IsOk).Select(operation => $"failed: {operation}"),
            .. from get in _workload.History.Operations
               where get is { Verb: Verb.Get, IsOk: true, Shown.Count: 0 }
                   && stops.Any(stop => get.End >= stop.Start && get.Start <= stop.End)
               select $"missed its put during a stop: {get}",
            .. HistoryChecker.Check(_workload.History).Select(violation => $"{violation}"),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        _workload.IsOver = true;
        await _running;
        _http.Dispose();
    }

    private static ClientEndpoint EndpointOf(DynamoClient client) => new(client, new DynamoClientOptions { Contacts = [] }.Timeout);

    private async Task CallAsync(IEndpoint endpoint, TimeSpan interval)
    {
        using var turns = new PeriodicTimer(interval);
        while (!_workload.IsOver)
        {
            await CreateAndReplaceAsync(Workload.Plain, Verb.Put, Verb.PutIfUnchanged);
            await CreateAndReplaceAsync(Workload.Registers, Verb.PutIfAbsent, Verb.PutIfUnchanged);
        }

        async Task CreateAndReplaceAsync(string bucket, Verb create, Verb replace)
        {
            var key = _workload.FreshKey(bucket);
            if (!await SucceedsAsync(new Operation(create, key))) return;
            // At once, while the slow disk still lacks the put. Its turn is taken afterwards.
            var get = await _workload.SendAsync(endpoint, isStrict: false, new Operation(Verb.Get, key));
            await turns.WaitForNextTickAsync();
            if (!get.IsOk || get.Shown.Count == 0) return;
            await SucceedsAsync(new Operation(replace, key) { Basis = get, Saw = get.Shown });
        }

        async Task<bool> SucceedsAsync(Operation operation) => !_workload.IsOver && await turns.WaitForNextTickAsync()
            && (await _workload.SendAsync(endpoint, isStrict: false, operation)).IsOk;
    }
}
