using System.Runtime.CompilerServices;

namespace Dynamo.Cli.Tests;

public sealed class ReferencePageTests
{
    [Fact]
    public void The_cli_reference_is_current()
    {
        var page = ReferencePage.Of(CommandTree.Create());
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1") File.WriteAllText(PagePath(), page);
        Assert.True(
            page == File.ReadAllText(PagePath()).ReplaceLineEndings("\n"),
            "docs/reference/cli.md is stale. Run: DYNAMO_WRITE_DOCS=1 dotnet test tests/Dynamo.Cli.Tests -c Release");
    }

    private static string PagePath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "reference", "cli.md");
}
