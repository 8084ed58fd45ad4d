using System.Security;
using System.Text;

namespace Dynamo.Bench.Rivals;

internal sealed record ChartBar(string Row, string System, double PerSecond);

/// <summary>Draws the rates of `rivals` as SVG. Each row has a scale of its own.</summary>
internal static class RivalsChart
{
    private const int Width = 860, Left = 190, LongestBar = 440, Top = 66, BarHeight = 18, BarPitch = 21, RowGap = 17;
    private static readonly string[] Colours = ["#0b62c4", "#6ea8e8", "#c77700", "#a3283c", "#8c959f"];

    /// <param name="conditions">The line under the heading.</param>
    public static string Of(IReadOnlyList<ChartBar> bars, string conditions)
    {
        var systems = bars.Select(bar => bar.System).Distinct().ToList();
        var rows = bars.GroupBy(bar => bar.Row).ToArray();
        var height = Top + (bars.Count * BarPitch) + (rows.Length * RowGap);
        var svg = new StringBuilder();
        svg.AppendLine($"""<svg xmlns="http://www.w3.org/2000/svg" width="{Width}" height="{height}" """
            + $"""viewBox="0 0 {Width} {height}" font-family="Helvetica, Arial, sans-serif" font-size="13" """
            + """fill="#24292f">""");
        svg.AppendLine("""<rect width="100%" height="100%" fill="#fff"/>""");
        var heading = $"Requests per second, on three nodes that share {Environment.ProcessorCount} cores";
        Text(svg, 16, 26, heading, """font-size="17" font-weight="bold" """);
        Text(svg, 16, 46, conditions, """fill="#57606a" """);
        var y = Top;
        foreach (var row in rows)
        {
            Text(svg, Left - 10, y + (row.Count() * BarPitch / 2) + 3, row.Key, """text-anchor="end" """);
            var fastest = row.Max(bar => bar.PerSecond);
            foreach (var bar in row)
            {
                var width = Math.Max(1, (int)(LongestBar * bar.PerSecond / fastest));
                var colour = Colours[systems.IndexOf(bar.System) % Colours.Length];
                svg.AppendLine($"""<rect x="{Left}" y="{y}" width="{width}" height="{BarHeight}" fill="{colour}"/>""");
                Text(svg, Left + width + 6, y + 14, $"{bar.System}: {ThreeDigits(bar.PerSecond):N0}");
                y += BarPitch;
            }
            y += RowGap;
        }
        return svg.AppendLine("</svg>").ToString();
    }

    private static double ThreeDigits(double rate) => double.Parse($"{rate:G3}");

    private static void Text(StringBuilder svg, int x, int y, string text, string attributes = "") =>
        svg.AppendLine($"""<text {attributes}x="{x}" y="{y}">{SecurityElement.Escape(text)}</text>""");
}
