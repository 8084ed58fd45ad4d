using System.Globalization;
using System.Xml.Linq;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Draws the samples of a run as SVG: one panel for each gauge, over a common axis of time.</summary>
internal sealed class EnduranceChart
{
    private const int Width = 860, Left = 64, Right = 836, Top = 100, PanelHeight = 84, PanelStep = 122;
    private const string Grey = "#57606a";
    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";
    private static readonly string[] NodeColours = ["#0b62c4", "#c77700"];
    private static readonly Gauge[] Panels = [Gauge.Memory, Gauge.Disk, Gauge.Descriptors, Gauge.Threads, Gauge.Latency];
    private static readonly int Bottom = Top + ((Panels.Length - 1) * PanelStep) + PanelHeight;
    private readonly XElement _root;
    private readonly string[] _nodes;
    private readonly double _minutes;

    private EnduranceChart(string[] nodes, double minutes)
    {
        _nodes = nodes;
        _minutes = Math.Max(1, minutes);
        var height = Bottom + 46;
        _root = Element(
            "svg", ("width", Width), ("height", height), ("viewBox", $"0 0 {Width} {height}"),
            ("font-family", "Helvetica, Arial, sans-serif"), ("font-size", 12), ("fill", "#24292f"));
        Add("rect", ("width", Width), ("height", height), ("fill", "#fff"));
    }

    /// <param name="nodes">The watched nodes.</param>
    /// <param name="minutes">The length of the run.</param>
    public static string Of(IReadOnlyList<Sample> samples, string[] nodes, double minutes)
    {
        var chart = new EnduranceChart(nodes, minutes);
        chart.DrawHead();
        foreach (var (i, gauge) in Panels.Index())
            chart.DrawPanel(Top + (i * PanelStep), gauge, [.. samples.Where(sample => sample.Gauge == gauge)]);
        chart.DrawTimeAxis();
        return $"{chart._root}\n";
    }

    private void DrawHead()
    {
        var title = $"Five nodes through {_minutes:0} minutes of load and faults";
        Text(16, 26, title, ("font-size", 17), ("font-weight", "bold"));
        Text(
            16, 46, "The two nodes that never restart after the upgrade. Shaded: the quarters whose medians are compared.",
            ("fill", Grey));
        foreach (var (i, node) in _nodes.Index())
        {
            var x = Right - (56 * (_nodes.Length - i)) + 16;
            Add("path", ("d", $"M{x} {Top - 12}h18"), ("stroke", ColourOf(node)), ("stroke-width", 3));
            Text(x + 24, Top - 8, node);
        }
    }

    private void DrawPanel(int top, Gauge gauge, Sample[] samples)
    {
        Text(Left, top - 8, gauge.Title, ("font-size", 13), ("font-weight", "bold"));
        foreach (var start in (double[])[0.25, 0.75])
        {
            Add(
                "rect", ("x", X(start * _minutes)), ("y", top), ("width", (Right - Left) / 4), ("height", PanelHeight),
                ("fill", "#f3f5f7"));
        }
        var max = samples.Select(sample => sample.Value).Append(1).Max();
        // The minutes with a fault are up to a hundred times slower than the calm ones.
        var isLogarithmic = gauge == Gauge.Latency;
        var ticks = isLogarithmic ? DecadesUpTo(max) : StepsUpTo(max);
        foreach (var tick in ticks)
        {
            Add("path", ("d", $"M{Left} {Y(tick)}H{Right}"), ("stroke", "#d0d7de"));
            var label = tick.ToString("N0", CultureInfo.InvariantCulture);
            Text(Left - 8, Y(tick) + 4, label, ("text-anchor", "end"), ("fill", Grey));
        }
        foreach (var series in samples.GroupBy(sample => sample.Source))
        {
            var points = series.Select(sample => $"{X(sample.Minute)},{Y(sample.Value)}").Distinct();
            Add(
                "polyline", ("points", string.Join(' ', points)), ("fill", "none"), ("stroke", ColourOf(series.Key)),
                ("stroke-width", 1.3), ("stroke-linejoin", "round"));
        }

        int Y(double value)
        {
            var share = isLogarithmic ? Math.Log(Math.Max(1, value), ticks[^1]) : value / ticks[^1];
            return top + (int)Math.Round(PanelHeight * (1 - share));
        }
    }

    private void DrawTimeAxis()
    {
        var step = RoundUp(Math.Max(1, _minutes / 13));
        for (var minute = 0d; minute <= _minutes; minute += step)
            Text(X(minute), Bottom + 18, $"{minute:0}", ("text-anchor", "middle"), ("fill", Grey));
        Text((Left + Right) / 2, Bottom + 36, "Minutes", ("text-anchor", "middle"), ("fill", Grey));
    }

    private static double[] DecadesUpTo(double max)
    {
        var decades = Math.Max(1, (int)Math.Ceiling(Math.Log10(max)));
        return [.. Enumerable.Range(0, decades + 1).Select(exponent => Math.Pow(10, exponent))];
    }

    private static double[] StepsUpTo(double max)
    {
        var step = RoundUp(Math.Max(1, max / 4));
        return [.. Enumerable.Range(0, (int)Math.Ceiling(max / step) + 1).Select(i => i * step)];
    }

    // To 1, 2 or 5 times a power of ten.
    private static double RoundUp(double value)
    {
        var power = Math.Pow(10, Math.Floor(Math.Log10(value)));
        return power * ((int[])[1, 2, 5, 10]).First(factor => factor * power >= value);
    }

    private int X(double minute) => Left + (int)Math.Round((Right - Left) * minute / _minutes);

    private string ColourOf(string source) => NodeColours.ElementAtOrDefault(Array.IndexOf(_nodes, source)) ?? "#2a7f62";

    private void Text(int x, int y, string text, params (string, object)[] attributes) =>
        Add("text", [("x", x), ("y", y), .. attributes]).Add(text);

    private XElement Add(string name, params (string, object)[] attributes)
    {
        var element = Element(name, attributes);
        _root.Add(element);
        return element;
    }

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(attribute => new XAttribute(attribute.Name, attribute.Value)));
}
