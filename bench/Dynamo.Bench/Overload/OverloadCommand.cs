using System.CommandLine;
using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Overload;

/// <summary>`overload`: sends the product more requests than it can answer, and shows what becomes of them.</summary>
internal static class OverloadCommand
{
    // Shares of the peak; the last one shows how soon all is as before.
    private static readonly double[] Steps = [0.5, 1, 2, 5, 0.5];

    // Enough to keep the nodes busy.
    private const int PeakInFlight = 512;

    public static Command Create()
    {
        var operation = new Option<string>("--op") { Description = "put or get.", DefaultValueFactory = _ => "put" };
        operation.AcceptOnlyFromAmong("put", "get");
        var engine = CompareCommand.Engine();
        var seconds = CompareCommand.Number("--seconds", "Seconds per step.", 10, 1, 3600);
        var warmUp = CompareCommand.Number("--warm-up", "Seconds of load before the first step.", 20, 0, 3600);
        // With small ones the client is at its own limit before the nodes have five times what they can answer.
        var valueBytes = CompareCommand.Number("--value-bytes", "Bytes of a value.", 10_000, 1, 1 << 20);
        var clients = CompareCommand.Number("--clients", "Clients, in one process.", 1, 1, 1000);
        var command = new Command("overload", "Sends up to five times the requests that three nodes can answer.") { operation, engine, seconds, warmUp, valueBytes, clients };
        command.SetAction((parsed, cancellation) => RunAsync(
            Enum.Parse<Operation>(parsed.GetValue(operation)!, ignoreCase: true), parsed.GetValue(engine)!, parsed.GetValue(seconds), parsed.GetValue(warmUp), parsed.GetValue(valueBytes), parsed.GetValue(clients), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Operation operation, string engine, int seconds, int warmUp, int valueBytes, int clients, CancellationToken cancellation)
    {
        using var frames = new FrameFolder();
        await using var nodes = await Peer.StartWithEngineAsync(engine, Build.Default[0], valueBytes, frames, cancellation, clients);
        // Else the client, which has most to do when most requests fail, would take the nodes' time.
        var half = Environment.ProcessorCount / 2;
        foreach (var node in nodes.NodeIds) Pin(node, 0, half - 1);
        Pin(nodes.ClientId, half, Environment.ProcessorCount - 1);
        var peak = await PeakAsync(warmUp);
        Console.WriteLine($"""
            {operation}, values of {valueBytes} bytes, {engine} engine, three nodes on one half of the processors, the client on the other.
            The peak is measured before and after each step, with {PeakInFlight} requests in flight.

            | sent | peak | answered | of the peak | p50 | p99 | refused or failed | after (p50, p99) | memory of the nodes |
            |---|---|---|---|---|---|---|---|---|
            """);
        foreach (var step in Steps)
        {
            var result = await nodes.RunAsync(new LoadOrder(operation, 0, 0, seconds, Rate: step * peak), cancellation);
            var after = await PeakAsync(warmUp: 0);
            var meanwhile = (peak + after) / 2;
            Console.WriteLine(string.Join(" | ",
                $"| {step} × peak", $"{meanwhile:0}/s", $"{result.PerSecond:0}/s", $"{result.PerSecond / meanwhile:0%}", $"{result.P50Us / 1000:0.0} ms",
                $"{result.P99Us / 1000:0.0} ms", $"{result.Errors / result.Seconds:0}/s", $"{result.FailedP50Us / 1000:0.0} ms, {result.FailedP99Us / 1000:0.0} ms", $"{nodes.MemoryBytes() / 1e6:0} MB |"));
            if (result.FirstError is { } error) Console.Error.WriteLine($"the first that failed: {error}");
            peak = after;
        }
        return 0;

        async Task<double> PeakAsync(int warmUp)
        {
            // The same keys as at a rate: of more keys a disk has more to do.
            var usual = await nodes.RunAsync(new LoadOrder(operation, PeakInFlight, warmUp, seconds) { KeyCount = Keys.CountAtRate(operation) }, cancellation);
            return usual.PerSecond;
        }
    }

    private static void Pin(int processId, int first, int last)
    {
        if (!OperatingSystem.IsLinux() || last < first) return;
        using var taskset = Process.Start(new ProcessStartInfo("taskset", ["-a", "-c", "-p", $"{first}-{last}", $"{processId}"]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        taskset.WaitForExit();
    }
}
