namespace Dynamo.Bench;

/// <summary>Prints a Markdown table row by row, so that an interrupted run keeps what it has measured.</summary>
internal static class MarkdownTable
{
    public static void Begin(params IReadOnlyList<string> headings)
    {
        Console.WriteLine();
        Row(headings);
        Row(headings.Select(_ => "---"));
    }

    public static void Row(params IEnumerable<string> cells) => Console.WriteLine($"| {string.Join(" | ", cells)} |");
}
