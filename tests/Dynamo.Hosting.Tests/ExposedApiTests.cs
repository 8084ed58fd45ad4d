using System.Reflection;
using System.Runtime.CompilerServices;
using Dynamo.Core.Errors;

namespace Dynamo.Hosting.Tests;

/// <summary>Guards the types of Dynamo.Core and its neighbours that the libraries for users expose.</summary>
public sealed class ExposedApiTests
{
    [Fact]
    public void The_exposed_types_have_exactly_the_listed_members()
    {
        var list = InRepository("tests/Versions/ExposedAPI.txt");
        var libraries = Directory.GetDirectories(InRepository(""), "Dynamo.*")
            .Where(folder => File.Exists(Path.Combine(folder, "PublicAPI.Shipped.txt")))
            .Select(folder => Assembly.Load(Path.GetFileName(folder)));
        var exposed = ExposedApi.Of([.. libraries], typeof(FailureCodes));
        // Writing only adds lines, so it cannot hide a removal.
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1")
            File.WriteAllLines(list, exposed.Union(File.ReadAllLines(list)).Order(StringComparer.Ordinal));
        var listed = File.ReadAllLines(list);

        AssertNone(listed.Except(exposed), "Programs may use these members, which are now removed or changed");
        AssertNone(exposed.Except(listed), "Make these new members internal, or list them with DYNAMO_WRITE_DOCS=1");
    }

    private static void AssertNone(IEnumerable<string> lines, string problem)
    {
        var text = string.Join('\n', lines);
        Assert.True(text == "", $"{problem}:\n{text}");
    }

    private static string InRepository(string path, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", path));
}
