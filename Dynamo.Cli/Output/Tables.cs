using Spectre.Console;
using Spectre.Console.Rendering;

namespace Dynamo.Cli.Output;

/// <summary>Tables in the common style of all commands.</summary>
internal static class Tables
{
    private const int FileWidth = 200;

    public static Table New(params IEnumerable<(string Title, bool IsNumber)> columns)
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (var (title, isNumber) in columns)
            table.AddColumn(new TableColumn(title) { Alignment = isNumber ? Justify.Right : Justify.Left, NoWrap = true });
        return table;
    }

    /// <summary>A row of plain text.</summary>
    public static void Add(this Table table, params string[] cells) =>
        table.AddRow([.. cells.Select(TerminalText.Line).Select(Markup.Escape)]);

    /// <summary>Prints as many columns as the terminal is wide. A pipe or file has no width, and gets all of them.</summary>
    public static void Print(Table table)
    {
        if (Console.IsOutputRedirected) AnsiConsole.Profile.Width = Math.Max(FileWidth, WidthOf(table));
        var shown = Fitting(table);
        AnsiConsole.Write(shown);
        if (table.Columns.Count - shown.Columns.Count is > 0 and var hidden) Console.Out.WriteLine($"({hidden} more columns in a wider terminal)");
    }

    /// <returns>The table with as many columns as the terminal is wide.</returns>
    public static Table Fitting(Table table)
    {
        while (table.Columns.Count > 1 && WidthOf(table) > AnsiConsole.Profile.Width) table = WithoutLastColumn(table);
        return table;
    }

    private static int WidthOf(Table table) => ((IRenderable)table).Measure(RenderOptions.Create(AnsiConsole.Console), int.MaxValue / 2).Max;

    private static Table WithoutLastColumn(Table table)
    {
        var narrower = new Table { Border = table.Border };
        var left = table.Columns.Count - 1;
        foreach (var column in table.Columns.Take(left)) narrower.AddColumn(column);
        foreach (var row in table.Rows) narrower.AddRow(row.Take(left));
        return narrower;
    }
}
