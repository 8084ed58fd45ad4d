namespace Dynamo.Bench;

/// <summary>A figure over the repeats of a measurement.</summary>
/// <param name="Median">With an even number of repeats, the mean of the two in the middle.</param>
internal readonly record struct Spread(double Median, double Min, double Max)
{
    /// <summary>The number of repeats behind a published figure.</summary>
    public const int Repeats = 3;

    public static Spread Of(IEnumerable<double> figures)
    {
        var sorted = figures.Order().ToArray();
        return new((sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2, sorted[0], sorted[^1]);
    }

    public string Format(Func<double, string> text) =>
        text(Min) == text(Max) ? text(Median) : $"{text(Median)} ({text(Min)} to {text(Max)})";

    public override string ToString() => Format(figure => $"{figure:N0}");
}
