using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Dynamo.Tests.Support;

/// <summary>The first table of a page of the reference, which a test makes from the code.</summary>
internal static partial class GeneratedTable
{
    /// <summary>Fails if the table is stale. With DYNAMO_WRITE_DOCS=1, it writes the table first.</summary>
    /// <param name="rows">The header comes first. A cell's "docs/use/feed.md" becomes a link.</param>
    public static void Require(string page, IEnumerable<string[]> rows)
    {
        var path = Path.Combine(Root(), "docs", "reference", page);
        List<string> lines = [.. rows.Select(LineOf)];
        lines.Insert(1, $"|{string.Concat(rows.First().Select(_ => "---|"))}\n");
        var current = Table.Replace(Read(path), _ => string.Concat(lines), count: 1);
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1") File.WriteAllText(path, current);
        Assert.True(current == Read(path), $"docs/reference/{page} is stale. Run this test with DYNAMO_WRITE_DOCS=1");
    }

    private static string LineOf(string[] cells) =>
        $"|{string.Concat(cells.Select(cell => cell == "" ? " |" : $" {WithLinks(cell)} |"))}\n";

    private static string WithLinks(string cell) => PagePath.Replace(cell, link =>
    {
        var title = File.ReadLines(Path.Combine(Root(), link.Value)).First().TrimStart('#', ' ');
        return $"[{title}](../{link.Value["docs/".Length..]})";
    });

    private static string Read(string path) => File.ReadAllText(path).ReplaceLineEndings("\n");

    private static string Root([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..");

    [GeneratedRegex(@"(?:^\|.*\n)+", RegexOptions.Multiline, 1000)]
    private static partial Regex Table { get; }

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md", RegexOptions.None, 1000)]
    private static partial Regex PagePath { get; }
}
