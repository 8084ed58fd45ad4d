using System.CommandLine;
using Dynamo.Bench.Large;

namespace Dynamo.Bench.Paper;

/// <param name="Seconds">The length of each measurement of latency.</param>
/// <param name="CartSeconds">The length of each scenario with carts.</param>
/// <param name="WarmUp">The time of full load before a measurement of latency.</param>
internal sealed record PaperOptions(Build Build, DataSet Data, int Seconds, int CartSeconds, TimeSpan WarmUp);

/// <summary>`paper`: repeats the evaluation in section 6 of the Dynamo paper, on one cluster at a time.</summary>
internal static class PaperCommand
{
    private const int ValueBytes = 1000;

    private static readonly Section[] Sections =
    [
        new("6.1", "Buffered writes", BufferedWrites.RunAsync),
        new("6.2", "Load distribution", (_, cancellation) => Task.Run(() => RingBalance.Run(cancellation), cancellation)),
        new("6.3", "Divergent versions", DivergentVersions.RunAsync),
        new("6.4", "Client-driven or server-driven coordination", Coordination.RunAsync),
    ];

    public static Command Create()
    {
        var sections = new Choices<Section>("--sections", Sections, section => section.Number);
        var keys = BenchOptions.Number("--keys", "Keys of 1 KB in 6.1 and 6.4.", 20_000, 1000, 10_000_000);
        var seconds = BenchOptions.Number("--seconds", "Seconds of each load in 6.1 and 6.4.", 60, 1, 3600);
        var cartSeconds = BenchOptions.Number("--cart-seconds", "Seconds of each scenario in 6.3.", 20, 2, 3600);
        var warmUp = BenchOptions.Number("--warm-up", "Seconds of full load before 6.1 and 6.4.", 32, 0, 3600);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var folder = BenchOptions.OneBuild();
        var command = new Command("paper", "Repeats the evaluation of the Dynamo paper, and prints both results.")
        {
            sections.Option, keys, seconds, cartSeconds, warmUp, memory, folder,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var chosen = sections.Of(parsed);
            var options = new PaperOptions(
                Build.Parse(parsed.GetRequiredValue(folder)) with { MemoryMiB = parsed.GetValue(memory) },
                new DataSet(parsed.GetValue(keys), ValueBytes),
                parsed.GetValue(seconds),
                parsed.GetValue(cartSeconds),
                TimeSpan.FromSeconds(parsed.GetValue(warmUp)));
            Console.WriteLine($"N = 3, R = 2 and W = 2, on {Environment.ProcessorCount} cores.");
            foreach (var section in chosen)
            {
                Console.WriteLine($"\n## {section.Number} {section.Title}\n");
                await section.RunAsync(options, cancellation);
            }
        });
        return command;
    }

    private sealed record Section(string Number, string Title, Func<PaperOptions, CancellationToken, Task> RunAsync);
}
