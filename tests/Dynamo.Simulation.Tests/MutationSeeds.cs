using System.Runtime.CompilerServices;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>Replaces the stale seeds of <see cref="MutationTests"/> in its source file.</summary>
internal static class MutationSeeds
{
    public const string Word = "reseed";
    public const string Command = $"dotnet run --project tests/Dynamo.Simulation.Tests -c Release -- {Word}";
    private const int MaxSeed = 200;

    public static bool Catches(Rule rule, SimulationRun run) =>
        run.Faults.Any(fault => fault.StartsWith($"{rule}:", StringComparison.Ordinal));

    /// <param name="mutants">The rows to check, as scenario+Mutation or only the mutation; none: all rows.</param>
    /// <returns>False if a name matches no row, or no seed catches a mutation.</returns>
    public static bool Renew(string[] mutants)
    {
        Pin[] all = [.. MutationTests.Mutations.Select(row => new Pin((Rule)row[0], (string)row[1], (int)row[2]))];
        if (Array.Find(mutants, name => !all.Any(pin => pin.Is(name))) is { } unknown)
        {
            Console.Error.WriteLine($"{nameof(MutationTests)} has no mutation '{unknown}'");
            return false;
        }
        Pin[] pins = [.. all.Where(pin => mutants.Length == 0 || mutants.Any(pin.Is))];
        var runs = new Dictionary<(string Mutant, int Seed), SimulationRun>();
        Workers.Run([.. pins.Select(pin => (pin.Mutant, pin.Seed))], (mutant, run) => runs[(mutant, run.Seed)] = run);
        Pin[] stale = [.. pins.Where(pin => !Catches(pin.Rule, runs[(pin.Mutant, pin.Seed)]))];
        Console.WriteLine($"{stale.Length} of {pins.Length} seeds are stale");
        return stale.Count(Replace) == stale.Length;
    }

    private static bool Replace(Pin stale)
    {
        if (Search(stale) is not { } seed)
        {
            Console.WriteLine($"{stale.Mutant}: no seed up to {MaxSeed} breaks the rule {stale.Rule}");
            return false;
        }
        var (source, renewed) = (File.ReadAllText(SourceFile()), stale with { Seed = seed });
        var isFound = source.Contains(stale.Row, StringComparison.Ordinal);
        if (isFound) File.WriteAllText(SourceFile(), source.Replace(stale.Row, renewed.Row, StringComparison.Ordinal));
        Console.WriteLine(isFound
            ? $"{stale.Mutant}: seed {stale.Seed} is replaced by {seed}"
            : $"{stale.Mutant}: the source differs from this build, so write the row by hand: {renewed.Row}");
        return isFound;
    }

    private static int? Search(Pin stale)
    {
        var caught = new List<int>();
        using var stop = new CancellationTokenSource();
        try
        {
            Workers.Run([.. Enumerable.Range(1, MaxSeed).Select(seed => (stale.Mutant, seed))], Note, stop.Token);
        }
        catch (OperationCanceledException)
        {
            // Note has ended the search.
        }
        return caught.Count > 0 ? caught.Min() : null;

        void Note(string mutant, SimulationRun run)
        {
            if (!Catches(stale.Rule, run)) return;
            caught.Add(run.Seed);
            stop.Cancel();
        }
    }

    private static string SourceFile([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, $"{nameof(MutationTests)}.cs");

    private sealed record Pin(Rule Rule, string Mutant, int Seed)
    {
        public string Row => $"{{ Rule.{Rule}, \"{Mutant}\", {Seed} }}";

        public bool Is(string name) => Mutant == name || Mutant.EndsWith($"+{name}", StringComparison.Ordinal);
    }
}
