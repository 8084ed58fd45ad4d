namespace Dynamo.Layout.Tests;

/// <summary>The files of the repository.</summary>
internal static class Repository
{
    private static readonly string Root = FindRoot();

    public static IEnumerable<string> Projects { get; } =
        [.. Directory.EnumerateFiles(Root, "Dynamo.*.csproj", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 })
            .Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)];

    /// <summary>Their paths from the repository's root, with slashes.</summary>
    public static IEnumerable<string> ProjectFiles { get; } =
        [.. Directory.EnumerateFiles(Root, "*.csproj", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 })
            .Select(file => Path.GetRelativePath(Root, file).Replace(Path.DirectorySeparatorChar, '/'))];

    /// <summary>The documents for readers, from the repository's root.</summary>
    public static IEnumerable<string> Pages { get; } =
        [.. new[] { ".", "bench", "hocon", "ops", "samples" }.SelectMany(folder => Directory.EnumerateFiles(At(folder), "*.md"))
            .Concat(Directory.EnumerateFiles(At("docs"), "*.md", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Root, file)).Order(StringComparer.Ordinal)];

    public static string At(string path) => Path.Combine(Root, path);

    public static IReadOnlyList<Source> SourcesOf(string project)
    {
        var home = Path.Combine(Root, project);
        return
        [
            .. Directory.EnumerateFiles(home, "*.cs", SearchOption.AllDirectories)
                .Select(file => (file, Folder: Path.GetRelativePath(Root, Path.GetDirectoryName(file)!).Replace(Path.DirectorySeparatorChar, '.')))
                .Where(f => Path.GetRelativePath(home, f.file).Split(Path.DirectorySeparatorChar)[0] is not ("obj" or "bin"))
                .Select(f => Source.Of(f.Folder, File.ReadAllText(f.file))),
        ];
    }

    private static string FindRoot()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "AkkaDynamo.sln"))) folder = Path.GetDirectoryName(folder) ?? throw new DirectoryNotFoundException("AkkaDynamo.sln");
        return folder;
    }
}
