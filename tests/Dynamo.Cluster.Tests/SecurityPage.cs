using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Dynamo.Cluster.Tests;

/// <summary>The commands and settings of docs/operate/certificates.md and security.md.</summary>
internal static partial class SecurityPage
{
    /// <summary>The pages' first block of code that has this text.</summary>
    public static string Block(string text) => Blocks().Matches(Page("certificates.md") + Page("security.md"))
        .Select(match => match.Groups[1].Value).First(block => block.Contains(text, StringComparison.Ordinal));

    /// <summary>Runs lines that must succeed.</summary>
    /// <returns>Their output.</returns>
    public static async Task<string> PasteAsync(Cli dynamo, string lines)
    {
        var outcome = await dynamo.PasteAsync($$"""
            dynamo() { "{{dynamo.Program}}" "$@"; }
            {{lines}}
            """);
        Assert.True(outcome.Status == 0, outcome.Output + outcome.Errors);
        return outcome.Output;
    }

    private static string Page(string name, [CallerFilePath] string here = "") =>
        File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "operate", name));

    [GeneratedRegex(@"^ *```\w*\n(.*?)^ *```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Blocks();
}
