namespace Dynamo.Bench.Large;

/// <summary>The repeats of one measurement. Prints the spread of their rates, and the CPU of the median one.</summary>
internal sealed class Phases(IReadOnlyList<Throughput> phases)
{
    private IEnumerable<double> Rates => phases.Select(phase => phase.PerSecond);

    public Spread PerSecond => Spread.Of(Rates);

    public long Operations => phases.Sum(phase => phase.Operations);

    /// <summary>Each phase's rate divided by that of the baseline's phase with which it took turns.</summary>
    public string RatioTo(Phases baseline) =>
        Spread.Of(Rates.Zip(baseline.Rates, (rate, other) => rate / other)).Format(ratio => $"{ratio:0.00}");

    public override string ToString() =>
        $"{PerSecond}; {phases.OrderBy(phase => phase.PerSecond).ElementAt(phases.Count / 2).Cpu}";
}
