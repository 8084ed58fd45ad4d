using System.CommandLine;
using System.Text.Json;
using Dynamo.Client.Typed;

namespace Dynamo.Bench.Codec;

/// <summary>The CPU time of the JSON codecs for an aggregate of 100 lines, beside plain System.Text.Json.</summary>
internal static class CodecCommand
{
    private const int LineCount = 100, Turns = 20, CallsPerTurn = 500;

    public static Command Create()
    {
        var command = new Command("codec", "Compares the CPU time of the JSON codecs with plain System.Text.Json.");
        command.SetAction(_ => Run());
        return command;
    }

    private static void Run()
    {
        var order = new Order(Enumerable.Range(0, LineCount).Select(i => new Line($"sku-{i}", i)).ToList());
        var options = JsonSerializerOptions.Web;
        (string Name, IDynamoCodec<Order> Codec)[] codecs =
            [("Document", DynamoCodec.Document<Order>()), ("WebJson", DynamoCodec.WebJson<Order>())];
        foreach (var (name, codec) in codecs)
        {
            var json = codec.Encode(order);
            Compare($"{name} encode", () => codec.Encode(order), () => JsonSerializer.SerializeToUtf8Bytes(order, options));
            Compare(
                $"{name} decode",
                () => Verify(codec.Decode(json).Lines),
                () => Verify(JsonSerializer.Deserialize<Order>(json.Span, options)!.Lines));
        }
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

    private sealed class Order(IReadOnlyCollection<Line> lines)
    {
        private readonly List<Line> _lines = [.. lines];

        public IReadOnlyCollection<Line> Lines => _lines.AsReadOnly();

        [Derived]
        public int Total => _lines.Sum(line => line.Count);
    }
}
