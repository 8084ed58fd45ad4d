using System.Text.RegularExpressions;

namespace Dynamo.Layout.Tests;

/// <summary>The one rule of `dotnet format` that neither the build nor its check of whitespace covers. To check it, that command would compile everything again.</summary>
public sealed partial class StyleTests
{
    [Fact]
    public void Usings_are_sorted_with_System_first() => Assert.All(Repository.ProjectFiles.SelectMany(file => Repository.SourcesOf(Path.GetDirectoryName(file)!)), source =>
    {
        string[] names = [.. Using().Matches(source.Text).Select(line => line.Groups[1].Value)];
        Assert.Equal(names.OrderBy(name => name.Split('.')[0] != "System").ThenBy(name => name, StringComparer.OrdinalIgnoreCase), names);
    });

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();
}
