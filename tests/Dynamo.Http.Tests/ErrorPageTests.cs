using System.Globalization;
using System.Runtime.CompilerServices;
using Dynamo.Client;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;

namespace Dynamo.Http.Tests;

/// <summary>The HTTP statuses in the table of errors are those of the code.</summary>
public sealed class ErrorPageTests
{
    [Fact]
    public void Each_code_is_listed_with_its_status()
    {
        var rows = File.ReadLines(PagePath()).Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries)).Where(cells => cells[3].Length > 0).ToArray();

        Assert.NotEmpty(rows);
        foreach (var cells in rows)
        {
            var (code, status) = (cells[1].Trim('`'), int.Parse(cells[3], CultureInfo.InvariantCulture));
            // The server finds some failures itself, such as a missing grant. The others come from its client.
            var problem = Problem.Of(status, "");
            if (problem.Code != code) problem = Problems.Of(DynamoBadRequestException.Of(new("", Code: code)))!;
            Assert.Equal($"{code}: {status}", $"{problem.Code}: {problem.Status}");
        }
    }

    private static string PagePath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "reference", "errors.md");
}
