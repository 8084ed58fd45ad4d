using Dynamo.Bench.Product;

namespace Dynamo.Bench;

/// <param name="Path">The folder that contains the build's `dynamo`.</param>
internal sealed record Build(string? Label, string Path)
{
    /// <summary>The name in `--dynamo` of the build that comes with this program.</summary>
    public const string Here = "here";

    /// <summary>The memory budget of each node; 0: the build's default.</summary>
    public int MemoryMiB { get; init; }

    public int Nodes { get; init; } = ProductNodes.Nodes;

    /// <summary>A setting of all nodes, as KEY=VALUE; null: none.</summary>
    public string? Setting { get; init; }

    /// <summary>Added to each fsync of the servers, as on a network disk.</summary>
    public int SyncDelayMs { get; init; }

    private static string Beside => System.IO.Path.Combine(AppContext.BaseDirectory, "product");

    public static IReadOnlyList<Build> Default => [new Build(null, Beside)];

    /// <param name="text">Null: the <see cref="Default"/>.</param>
    /// <exception cref="UsageException">There is no build at a path, or two builds have the same label.</exception>
    public static IReadOnlyList<Build> ParseAll(string? text)
    {
        if (text is null) return Default;
        var builds = BenchOptions.List("--dynamo", text, Parse);
        return builds.DistinctBy(build => build.Label).Count() == builds.Length
            ? builds : throw new UsageException($"--dynamo {text}: two builds have the same label");
    }

    public static Build Parse(string text)
    {
        var split = text.IndexOf('=');
        var (label, path) = (text[..Math.Max(0, split)], text[(split + 1)..]);
        if (path.Length == 0) throw new UsageException($"--dynamo {text}: a build's folder is missing");
        var folder = path == Here ? Beside : System.IO.Path.GetFullPath(path);
        if (!File.Exists(System.IO.Path.Combine(folder, "dynamo.dll"))) throw new UsageException($"--dynamo {text}: there is no dynamo.dll in {folder}");
        if (label.Length == 0) label = path == Here ? Here : System.IO.Path.GetFileName(System.IO.Path.TrimEndingDirectorySeparator(folder));
        return new Build(label, folder);
    }
}
