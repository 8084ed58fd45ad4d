using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// Writers that replace values, increment counters and read both back, at sloppy and strict quorums in turn. No request
/// may fail, and the shared checker judges every response.
/// </summary>
internal sealed class UpgradeLoad
{
    private const int Writers = 4;
    private const int WritesPerKey = 8;
    private readonly Workload _workload;
    private readonly ClientEndpoint _client;
    private readonly ShellEndpoint _oldClient;
    private readonly Task _running;
    private int _requests;

    public UpgradeLoad(DynamoClient dynamo, Process oldShell)
    {
        var clock = Stopwatch.StartNew();
        var buckets = new Dictionary<string, BucketOptions> { [Workload.Plain] = BucketOptions.Default };
        var history = new History(buckets, () => clock.Elapsed.TotalSeconds)
        {
            Ended = _ => Interlocked.Increment(ref _requests),
        };
        // Old nodes must take values with a content type as coordinators, as replicas, and after a rollback.
        _client = new ClientEndpoint(dynamo, TimeSpan.FromSeconds(30)) { ContentType = "text/plain" };
        _oldClient = new ShellEndpoint(oldShell);
        _workload = new Workload(history, [_client], _ => Task.CompletedTask);
        _running = Task.WhenAll(Enumerable.Range(0, Writers).Select(WriteAsync));
    }

    public Tally Tally => _workload.History.Tally;

    public Task GoesOnAsync(TimeSpan limit)
    {
        var enough = Volatile.Read(ref _requests) + 200;
        return Waiting.UntilAsync(() => Task.FromResult(Volatile.Read(ref _requests) >= enough), limit);
    }

    public Task StopAsync()
    {
        _workload.IsOver = true;
        return _running;
    }

    /// <summary>Reads every key once more.</summary>
    /// <returns>The failed requests and the broken promises.</returns>
    public async Task<string[]> CheckAsync()
    {
        var history = _workload.History;
        foreach (var keys in history.Keys.ToArray().Chunk(32))
            await _workload.SendAsync(_client, false, [.. keys.Select(key => new Operation(Verb.Get, key) { IsFinal = true })]);
        return
        [
            .. history.Operations.Where(operation => !operation.IsOk).Select(operation => $"failed: {operation}"),
            .. HistoryChecker.Check(history).Select(violation => $"{violation}"),
        ];
    }

    public Task PutByOldClientAsync() => _workload.SendAsync(
        _oldClient, false, new Operation(Verb.Overwrite, new Key(Workload.Plain, $"old-{Volatile.Read(ref _requests)}")));

    private async Task WriteAsync(int writer)
    {
        // A rate limit. Unlimited writers would take the CPU that restarting nodes need.
        using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(70 + (20 * writer)));
        for (var isStrict = writer % 2 == 0; !_workload.IsOver; isStrict = !isStrict)
        {
            var (key, counter) = (_workload.FreshKey(Workload.Plain), _workload.FreshKey(Workload.Plain, KeyKind.Counter));
            Operation? get = null;
            for (var i = 0; i < WritesPerKey && await rate.WaitForNextTickAsync(); i++)
            {
                if (writer == 0) await PutByOldClientAsync();
                await _workload.SendAsync(_client, isStrict, new Operation(Verb.Put, key) { Basis = get, Saw = get?.Shown ?? [] });
                await _workload.SendAsync(_client, isStrict, new Operation(Verb.Update, counter));
                get = await _workload.SendAsync(_client, isStrict, new Operation(Verb.Get, key), new Operation(Verb.Get, counter));
            }
        }
    }

    private sealed class ShellEndpoint(Process shell) : IEndpoint
    {
        private readonly Task<string?> _error = shell.StandardError.ReadLineAsync();

        public bool Supports(Verb verb) => verb == Verb.Overwrite;

        public async Task SendAsync(IReadOnlyList<Operation> operations)
        {
            var put = operations.Single();
            if (!_error.IsCompleted)
            {
                await shell.StandardInput.WriteLineAsync($"put {put.Key.Name} \"{Values.Of(put)}\"");
                await Task.WhenAny(shell.StandardOutput.ReadLineAsync(), _error);
            }
            (put.Ending, put.Error) = _error.IsCompleted ? (Ending.Unknown, await _error) : (Ending.Ok, null);
        }
    }
}
