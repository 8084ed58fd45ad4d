using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Dynamo.Bench.Load;
using Dynamo.Bench.Product;
using Dynamo.Cli.Bench;

namespace Dynamo.Bench.Tail;

/// <summary>Latencies of one operation in a window, in ms. A failed request counts as the timeout at least.</summary>
internal sealed record Latencies(int Requests, int Failed, double P50, double P99, double P999);

internal sealed record WindowResult(Latencies Gets, Latencies Puts, Latencies All, string? FirstError);

/// <summary>
/// The client process. It loads the keys, then sends two gets and a put in turn at a fixed rate, whether or not earlier
/// requests have ended. Latency counts from when a request was due. One input line opens a window, and the next closes it.
/// </summary>
internal sealed class SteadyLoad(ITarget target, int keys, int rate)
{
    public const int ValueBytes = 1000;
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private const int Loaders = 128, LoadTries = 30;
    private readonly Stopwatch _clock = new();
    private volatile ConcurrentQueue<Task<Sample>>? _window;

    /// <summary>Called by <see cref="BuildLoader"/> for the product.</summary>
    public static async Task RunAsync(string system, string[] addresses, int keys, int rate)
    {
        var target = system == "etcd"
            ? new EtcdMembers(addresses.Select(int.Parse))
            : await DynamoTarget.ConnectAsync(addresses);
        await new SteadyLoad(target, keys, rate).RunAsync();
    }

    private static Latencies LatenciesOf(IEnumerable<Sample> window)
    {
        Sample[] sorted = [.. window.OrderBy(sample => sample.Ms)];
        return new(sorted.Length, sorted.Count(sample => sample.Error is not null), At(0.5), At(0.99), At(0.999));

        double At(double share) => sorted[(int)Math.Ceiling(share * sorted.Length) - 1].Ms;
    }

    private async Task RunAsync()
    {
        await Parallel.ForAsync(0, keys, new ParallelOptions { MaxDegreeOfParallelism = Loaders }, async (key, cancellation) =>
        {
            for (var tries = 1; await target.TryAsync(Operation.Put, key, BenchValue.Next(ValueBytes)) is { } error; tries++)
            {
                if (tries == LoadTries) throw new BenchException($"loading the keys failed: {error}");
                // Servers that have just started may shed load.
                await Task.Delay(500, cancellation);
            }
        });
        new Thread(Send) { IsBackground = true, Name = "load" }.Start();
        Console.WriteLine("loaded");
        // On a thread of its own: waiting for input must not block the pool.
        await Task.Factory.StartNew(Serve, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Environment.Exit(0);
    }

    private void Serve()
    {
        while (Console.ReadLine() is not null)
        {
            var window = _window = new();
            if (Console.ReadLine() is null) return;
            _window = null;
            var samples = Task.WhenAll(window).GetAwaiter().GetResult();
            Console.WriteLine(JsonSerializer.Serialize(new WindowResult(
                LatenciesOf(samples.Where(sample => sample.Operation == Operation.Get)),
                LatenciesOf(samples.Where(sample => sample.Operation == Operation.Put)), LatenciesOf(samples),
                samples.Select(sample => sample.Error).FirstOrDefault(error => error is not null))));
        }
    }

    // Puts take the keys in turn, so that none overlaps the key's previous put.
    private void Send()
    {
        _clock.Start();
#pragma warning disable RS0030 // The runtime's timers tick every 4 ms or so, which would count as latency.
        for (var sent = 0L; ; Thread.Sleep(1))
#pragma warning restore RS0030
        {
            for (; sent < _clock.Elapsed.TotalSeconds * rate; sent++)
            {
                var (operation, key) = sent % 3 == 0 ? (Operation.Put, (int)(sent / 3 % keys)) : (Operation.Get, Random.Shared.Next(keys));
                var sample = TimeAsync(operation, key, due: TimeSpan.FromSeconds((double)sent / rate));
                _window?.Enqueue(sample);
            }
        }
    }

    private async Task<Sample> TimeAsync(Operation operation, int key, TimeSpan due)
    {
        var error = await target.TryAsync(operation, key, operation == Operation.Put ? BenchValue.Next(ValueBytes) : []);
        var latency = _clock.Elapsed - due;
        return new Sample(operation, (error is null || latency > Timeout ? latency : Timeout).TotalMilliseconds, error);
    }

    private readonly record struct Sample(Operation Operation, double Ms, string? Error);
}
