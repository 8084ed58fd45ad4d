using System.Text.Json;
using Dynamo.Cli.Output;

namespace Dynamo.Cli.Bench;

/// <summary>Prints a result: tables, or one line of JSON, which leaves out what is not known.</summary>
internal static class BenchReport
{
    private const string Unknown = "-";

    // Of the operations that were due.
    private const double KeptUp = 0.95;

    public static void PrintTables(BenchPlan plan, BenchResult result)
    {
        var rate = plan.Rate is { } perSecond ? $"target {perSecond:n0} operations/s, at most " : "";
        Console.Out.WriteLine(
            $"{plan.Workload.Name}: {plan.Keys:n0} keys, {NameOf(plan.Distribution)}, {plan.ValueBytes} B values, {rate}{plan.InFlight} in flight from {plan.Clients} client{(plan.Clients == 1 ? "" : "s")}, {plan.Duration.TotalSeconds:0} s");
        var times = Tables.New(("", false), ("operations/s", true), ("mean", true), ("p50", true), ("p99", true), ("p99.9", true), ("max", true), ("errors", true));
        Add(times, "all", result.All, $"{result.Errors:n0}");
        if (result is { Reads.Operations: > 0, Writes.Operations: > 0 })
        {
            Add(times, "reads", result.Reads, "");
            Add(times, "writes", result.Writes, "");
        }
        Tables.Print(times);

        var usage = Tables.New(("cost per operation", false), ("CPU", true), ("allocated", true), ("messages sent", true), ("bytes sent", true));
        Add(usage, "nodes", result.Nodes);
        Add(usage, "client", result.Client);
        Tables.Print(usage);
        if (result.FirstError is { } reason) Console.Out.WriteLine($"the first error: {reason}");
        if (plan.Rate * KeptUp > result.All.PerSecond) Console.Out.WriteLine($"the cluster or this client did not keep up with {plan.Rate:n0} operations/s: latency includes a growing backlog");
    }

    public static void PrintJson(BenchPlan plan, BenchResult result) => JsonLine.Print(json =>
    {
        json.WriteString("kind", plan.Workload.Name);
        json.WriteString("distribution", NameOf(plan.Distribution));
        json.WriteNumber("keys", plan.Keys);
        json.WriteNumber("valueBytes", plan.ValueBytes);
        json.WriteNumber("clients", plan.Clients);
        json.WriteNumber("inFlight", plan.InFlight);
        if (plan.Rate is { } rate) json.WriteNumber("rate", rate);
        json.WriteNumber("seconds", plan.Duration.TotalSeconds);
        Write(json, result.All);
        json.WriteNumber("errors", result.Errors);
        if (result.FirstError is { } reason) json.WriteString("firstError", reason);
        Write(json, "reads", result.Reads);
        Write(json, "writes", result.Writes);
        Write(json, "node", result.Nodes);
        Write(json, "client", result.Client);
    });

    private static string NameOf(Distribution distribution) => distribution.ToString().ToLowerInvariant();

    private static void Add(Spectre.Console.Table table, string name, Latencies of, string errors) =>
        table.Add(name, $"{of.PerSecond:n0}", Ms(of.Mean), Ms(of.P50), Ms(of.P99), Ms(of.P999), Ms(of.Max), errors);

    private static void Add(Spectre.Console.Table table, string name, Usage of) => table.Add(
        name, of.CpuUs is { } cpu ? $"{cpu:0.0} µs" : Unknown, Bytes(of.Allocated), of.Messages is { } messages ? $"{messages:0.00}" : Unknown, Bytes(of.Bytes));

    private static string Ms(double? time) => time is { } ms ? $"{ms:0.00} ms" : Unknown;

    private static string Bytes(double? bytes) => bytes is { } known ? $"{known:n0} B" : Unknown;

    private static void Write(Utf8JsonWriter json, string name, Latencies of)
    {
        if (of.Operations == 0) return;
        json.WriteStartObject(name);
        Write(json, of);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, Latencies of)
    {
        json.WriteNumber("operationsPerSecond", Math.Round(of.PerSecond, 1));
        WriteKnown(json, "meanMs", of.Mean, 3);
        WriteKnown(json, "p50Ms", of.P50, 3);
        WriteKnown(json, "p99Ms", of.P99, 3);
        WriteKnown(json, "p999Ms", of.P999, 3);
        WriteKnown(json, "maxMs", of.Max, 3);
    }

    private static void Write(Utf8JsonWriter json, string whose, Usage of)
    {
        WriteKnown(json, $"{whose}CpuUsPerOperation", of.CpuUs, 1);
        WriteKnown(json, $"{whose}AllocatedBytesPerOperation", of.Allocated, 0);
        WriteKnown(json, $"{whose}MessagesPerOperation", of.Messages, 3);
        WriteKnown(json, $"{whose}SentBytesPerOperation", of.Bytes, 0);
    }

    private static void WriteKnown(Utf8JsonWriter json, string name, double? number, int digits)
    {
        if (number is { } known) json.WriteNumber(name, Math.Round(known, digits));
    }
}
