using System.Text.RegularExpressions;

namespace Dynamo.Hosting.Tests;

/// <summary>Finds the C# that users copy: the samples, and the code blocks of the pages for users.</summary>
internal static partial class UserExamples
{
    private static readonly string[] Folders =
        ["docs/learn", "docs/operate", "docs/reference", "docs/use", "hocon", "ops/packaging/readmes", "samples"];

    /// <returns>For each file, the words of its code that may name a type.</returns>
    public static IEnumerable<(string Path, string[] TypeNames)> In(string repository)
    {
        var files = Folders
            .SelectMany(folder => Directory.GetFiles(Path.Combine(repository, folder), "*", SearchOption.AllDirectories))
            .Append(Path.Combine(repository, "README.md"));
        foreach (var file in files)
        {
            var path = Path.GetRelativePath(repository, file);
            if (path.Split(Path.DirectorySeparatorChar).Any(folder => folder is "bin" or "obj")) continue;
            var code = StringOrComment().Replace(CodeOf(file), " ");
            yield return (path, [.. TypeName().Matches(code).Select(match => match.Groups["name"].Value).Distinct()]);
        }
    }

    private static string CodeOf(string file) => Path.GetExtension(file) switch
    {
        ".cs" => File.ReadAllText(file),
        ".md" => string.Join('\n', CodeBlock().Matches(File.ReadAllText(file))),
        _ => "",
    };

    [GeneratedRegex("```csharp.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"""[^""\n]*""|//.*")]
    private static partial Regex StringOrComment();

    // A name after `new`, or one that is neither a member nor a method. Either may follow one of our namespaces.
    [GeneratedRegex(@"\bnew (Dynamo\.[\w.]+\.)?(?<name>\w+)|(?<![\w.])(Dynamo\.[\w.]+\.)?(?<name>[A-Z]\w*)\b(?!\()")]
    private static partial Regex TypeName();
}
