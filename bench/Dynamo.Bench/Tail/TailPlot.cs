using System.Security;
using System.Text;

namespace Dynamo.Bench.Tail;

/// <summary>The median p99.9, and its range, of each event and system as SVG, on a logarithmic axis that ends at the timeout.</summary>
internal static class TailPlot
{
    private const int Width = 860, Left = 215, Right = 700, Top = 92, Line = 14, Gap = 12;
    private static readonly string[] Colours = ["#0b62c4", "#c77700", "#a3283c", "#2a7f62", "#6f4bb0", "#57606a"];

    public static string Of(IReadOnlyList<TailResult> rows, TailOptions options)
    {
        var series = rows.Select(row => row.Series).Distinct().ToList();
        var events = rows.GroupBy(row => row.Event).ToArray();
        var bottom = Top + (rows.Count * Line) + (events.Length * Gap);
        var svg = new StringBuilder();
        svg.AppendLine($"""<svg xmlns="http://www.w3.org/2000/svg" width="{Width}" height="{bottom + 30}" viewBox="0 0 {Width} {bottom + 30}" font-family="Helvetica, Arial, sans-serif" font-size="12" fill="#24292f">""");
        svg.AppendLine("""<rect width="100%" height="100%" fill="#fff"/>""");
        Text(svg, 16, 26, "99.9th percentile latency while one node is disturbed", """font-size="17" font-weight="bold" """);
        Text(svg, 16, 46, $"Open loop of {options.Rate:N0} requests a second, a third of them durable puts of 1 KB. "
            + "A failure counts as a timeout. Dot: median; bar: range.", """fill="#57606a" """);
        for (int i = 0, x = Left; i < series.Count; x += 40 + (7 * series[i++].Length))
        {
            Dot(svg, x, 71, i);
            Text(svg, x + 10, 75, series[i]);
        }
        for (int i = 0, y = Top; i < events.Length; y += (events[i++].Count() * Line) + Gap)
        {
            var height = (events[i].Count() * Line) + Gap;
            if (i % 2 == 0) svg.AppendLine($"""<rect x="8" y="{y}" width="{Width - 16}" height="{height}" fill="#f3f5f7"/>""");
            Text(svg, Left - 14, y + (height / 2) + 4, events[i].Key, """text-anchor="end" font-size="13" """);
        }
        foreach (var (ms, label) in ((int, string)[])[(1, "1 ms"), (10, "10 ms"), (100, "100 ms"), (1000, "1 s"), (3000, "3 s")])
        {
            svg.AppendLine($"""<path d="M{X(ms)} {Top}V{bottom}" stroke="#d0d7de"/>""");
            Text(svg, X(ms), bottom + 17, label, """text-anchor="middle" fill="#57606a" """);
        }
        for (int i = 0, y = Top + ((Gap + Line) / 2); i < events.Length; i++, y += Gap)
        {
            foreach (var row in events[i])
            {
                Mark(svg, y, row, series.IndexOf(row.Series));
                y += Line;
            }
        }
        return svg.AppendLine("</svg>").ToString();
    }

    private static void Mark(StringBuilder svg, int y, TailResult result, int series)
    {
        var ((median, min, max), failed, colour) = (result.P999, result.Failed.Median, Colours[series % Colours.Length]);
        svg.AppendLine($"""<path d="M{X(min)} {y}H{X(max)}" stroke="{colour}" stroke-width="4" opacity="0.45"/>""");
        Dot(svg, X(median), y, series);
        var label = TailTable.Ms(median) + (TailTable.IsTimeout(median) ? "" : " ms");
        Text(svg, X(max) + 9, y + 4, failed == 0 ? label : $"{label}, {failed:N0} failed", $"""fill="{colour}" """);
    }

    private static int X(double ms) =>
        Left + (int)((Right - Left) * Math.Clamp(Math.Log(ms) / Math.Log(SteadyLoad.Timeout.TotalMilliseconds), 0, 1));

    private static void Dot(StringBuilder svg, int x, int y, int series) =>
        svg.AppendLine($"""<circle cx="{x}" cy="{y}" r="4.5" fill="{Colours[series % Colours.Length]}"/>""");

    private static void Text(StringBuilder svg, int x, int y, string text, string attributes = "") =>
        svg.AppendLine($"""<text {attributes}x="{x}" y="{y}">{SecurityElement.Escape(text)}</text>""");
}
