using System.CommandLine;
using System.Text.Json;
using Dynamo.Client.Typed;

namespace Dynamo.Bench.Codec;

/// <summary>The CPU time of the JSON codec for an aggregate of 100 lines, beside plain System.Text.Json.</summary>
internal static class CodecCommand
{
    private const int LineCount = 100, Turns = 20, CallsPerTurn = 2000;

    public static Command Create()
    {
        var command = new Command("codec", "Compares the CPU time of the JSON codec with plain System.Text.Json.");
        command.SetAction(_ => Run());
        return command;
    }

    private static void Run()
    {
        var order = new Order();
        for (var i = 0; i < LineCount; i++) order.Add(new Line($"sku-{i}", i));
        var codec = DynamoCodec.WebJson<Order>();
        var json = codec.Encode(order);
        var options = JsonSerializerOptions.Web;

        Compare("encode", () => codec.Encode(order), () => JsonSerializer.SerializeToUtf8Bytes(order, options));
        // The plain serializer would skip the lines of an Order, so it reads the same document into a record.
        Compare(
            "decode",
            () => Verify(codec.Decode(json).Lines),
            () => Verify(JsonSerializer.Deserialize<PlainOrder>(json.Span, options)!.Lines));
    }

    private static void Verify(IReadOnlyCollection<Line> lines)
    {
        if (lines.Count != LineCount) throw new BenchException($"read {lines.Count} of {LineCount} lines");
    }

    private static void Compare(string name, Action codec, Action plain)
    {
        // The first phase warms up.
        Phase(codec, plain);
        var phases = Enumerable.Range(0, Spread.Repeats).Select(_ => Phase(codec, plain)).ToArray();
        var ratio = Spread.Of(phases.Select(phase => phase.CodecUs / phase.PlainUs)).Format(figure => $"{figure:0.00}");
        var codecUs = Spread.Of(phases.Select(phase => phase.CodecUs));
        var plainUs = Spread.Of(phases.Select(phase => phase.PlainUs));
        Console.WriteLine($"{name}: codec {codecUs} µs, plain {plainUs} µs, ratio {ratio}");
    }

    private static (double CodecUs, double PlainUs) Phase(Action codec, Action plain)
    {
        double codecUs = 0, plainUs = 0;
        for (var turn = 0; turn < Turns; turn++)
        {
            codecUs += MicrosecondsPerCall(codec) / Turns;
            plainUs += MicrosecondsPerCall(plain) / Turns;
        }
        return (codecUs, plainUs);
    }

    private static double MicrosecondsPerCall(Action work)
    {
        var before = Environment.CpuUsage.TotalTime;
        for (var call = 0; call < CallsPerTurn; call++) work();
        return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / CallsPerTurn;
    }

    private sealed record Line(string Sku, int Count);

    private sealed record PlainOrder(List<Line> Lines);

    private sealed class Order
    {
        private readonly List<Line> _lines = [];

        public IReadOnlyCollection<Line> Lines => _lines.AsReadOnly();

        public int Total => _lines.Sum(line => line.Count);

        public void Add(Line line) => _lines.Add(line);
    }
}
