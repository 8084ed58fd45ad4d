namespace Dynamo.Bench.Large;

/// <summary>The repeats of one measurement. Prints the phase with the median rate, and the range of the rates.</summary>
internal sealed class Phases(IEnumerable<Throughput> phases)
{
    public const int Count = 3;

    private readonly Throughput[] _sorted = [.. phases.OrderBy(phase => phase.PerSecond)];

    public Throughput Median => _sorted[_sorted.Length / 2];

    public long Operations => _sorted.Sum(phase => phase.Operations);

    public override string ToString() => $"{Median}, {_sorted[0].PerSecond:N0} to {_sorted[^1].PerSecond:N0}";
}
