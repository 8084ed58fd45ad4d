using System.Diagnostics;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Bench;

/// <summary>A number of users, each with one operation under way at a time, and what is measured of them.</summary>
internal sealed class Load
{
    private const int FillTries = 3;
    private readonly BenchPlan _plan;
    private readonly IReadOnlyList<DynamoClient> _clients;
    private readonly KeySet _keys;
    private readonly Requests _requests;
    private Tally _tally = new();
    private long _done;
    private long _failed;

    public Load(BenchPlan plan, IReadOnlyList<DynamoClient> clients)
    {
        _plan = plan;
        _clients = clients;
        _keys = new KeySet(plan.Prefix, plan.Keys);
        _requests = new Requests(_keys, new Contexts(plan.Keys, plan.IsPrefixNew), plan.ValueBytes);
    }

    /// <summary>Operations that succeeded, those of the filling and of the warm-up included.</summary>
    public long Done => Interlocked.Read(ref _done);

    /// <summary>Operations that failed, those of the warm-up included.</summary>
    public long Failed => Interlocked.Read(ref _failed);

    /// <summary>Writes every key once, so that reads find something.</summary>
    /// <exception cref="FailedException">A key cannot be written.</exception>
    public async Task FillAsync(CancellationToken cancellation)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = _plan.InFlight, CancellationToken = cancellation };
        await Parallel.ForAsync(0, _plan.Keys, options, async (key, _) =>
        {
            for (var tries = 1; await _requests.SendAsync(ClientOf(key), Operation.Update, key) is { } reason; tries++)
                if (tries == FillTries) throw new FailedException($"could not load the keys: {reason}");
            Interlocked.Increment(ref _done);
        });
        // After the last answer, the code still runs on the thread that received it, which must not be blocked (DynamoClientOptions.ContinuesInline).
        await Task.Yield();
    }

    public async Task<BenchResult> MeasureAsync(NodeUsage nodes, ClientUsage client, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pace = new Pace(_plan.Rate);
        var running = Enumerable.Range(0, _plan.InFlight).Select(user => Task.Run(() => UseAsync(user, pace, stop.Token), CancellationToken.None)).ToArray();
        // A node's first page costs it a second of compiling, which belongs to the warm-up.
        await nodes.ReadAsync(cancellation);
        await Task.Delay(_plan.Warmup, cancellation);

        // The client's readings are the inner ones: reading the nodes is not a part of its work.
        var nodesBefore = await nodes.ReadAsync(cancellation);
        var (clientBefore, doneBefore, clock) = (client.Read(), Done, Stopwatch.StartNew());
        Interlocked.Exchange(ref _tally, new Tally());
        await Task.Delay(_plan.Duration, cancellation);
        var (measured, time) = (Interlocked.Exchange(ref _tally, new Tally()), clock.Elapsed);
        var (clientAfter, done) = (client.Read(), Done - doneBefore);
        var nodesAfter = await nodes.ReadAsync(cancellation);

        await stop.CancelAsync();
        await Task.WhenAll(running);
        await Task.Yield();
        var (all, reads, writes) = measured.Over(time);
        return new BenchResult(all, reads, writes, measured.Errors, measured.FirstError, nodesAfter.PerOperation(nodesBefore, done), clientAfter.PerOperation(clientBefore, done));
    }

    private DynamoClient ClientOf(int user) => _clients[user % _clients.Count];

    private async Task UseAsync(int user, Pace pace, CancellationToken stop)
    {
        var (random, chooser) = (new Random(user), new KeyChooser(_plan.Distribution, user, _plan.InFlight));
        for (var ended = Stopwatch.GetTimestamp(); ;)
        {
            var began = await pace.NextAsync(ended, stop);
            if (stop.IsCancellationRequested) return;
            var operation = _plan.Workload.Next(random);
            var failure = await _requests.SendAsync(ClientOf(user), operation, chooser.Next(random, _keys.Count));
            ended = Stopwatch.GetTimestamp();
            var tally = Volatile.Read(ref _tally);
            if (failure is null) tally.Done(operation == Operation.Read, Stopwatch.GetElapsedTime(began, ended));
            else tally.Failed(failure);
            Interlocked.Increment(ref failure is null ? ref _done : ref _failed);
        }
    }
}
