using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.CompilerServices;

namespace Dynamo.Tests.Support;

/// <summary>What released versions wrote to disk and to the network, kept as files in tests/Versions (docs/internals/testing.md).</summary>
internal static class Versions
{
    /// <summary>The name of each version whose messages are kept, the oldest first.</summary>
    public static IReadOnlyList<string> All { get; } =
        [.. Directory.GetDirectories(Folder(), "v*").Where(folder => File.Exists(Path.Combine(folder, "messages.txt")))
            .Select(d => Path.GetFileName(d)).OrderBy(name => Version.Parse(name.TrimStart('v')))];

    /// <summary>VERSION/FILE of each kept store: a release's data folder, or only its file store.db.</summary>
    public static IReadOnlyList<string> Stores { get; } =
    [
        .. new[] { "store.*.gz", "crashed.*.gz" }.SelectMany(name => Directory.GetFiles(Folder(), name, SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Folder(), file)).Order(StringComparer.Ordinal),
    ];

    /// <summary>The stores of formats 2 to 4, which a node converts at startup.</summary>
    public static IEnumerable<string> LegacyStores => Stores.Where(store =>
        Path.GetDirectoryName(store) is "4813cbe" or "v0.1.0" or "v0.2.0" or "v0.3.0" or "e485c56");

    /// <summary>The version whose files `tests/Versions/write` asks for.</summary>
    public static string? ToWrite => Environment.GetEnvironmentVariable("DYNAMO_WRITE_VERSION") is { Length: > 0 } version ? version : null;

    public static string At(params string[] path) => Path.Combine([Folder(), .. path]);

    /// <summary>Unpacks one of <see cref="Stores"/>, and makes the folder for it.</summary>
    public static void Unpack(string store, string file)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        using var from = new GZipStream(File.OpenRead(At(store)), CompressionMode.Decompress);
        if (store.EndsWith(".tar.gz", StringComparison.Ordinal))
        {
            TarFile.ExtractToDirectory(from, Path.GetDirectoryName(file)!, overwriteFiles: true);
            return;
        }
        using var to = File.Create(file);
        from.CopyTo(to);
    }

    /// <summary>The path of a file that is written now.</summary>
    public static string New(string file)
    {
        var path = At(ToWrite!, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }

    private static string Folder([CallerFilePath] string here = "") => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "Versions"));
}

/// <summary>Writes files of a version, and so runs only when it is asked to.</summary>
public sealed class WritesVersionFactAttribute : FactAttribute
{
    public WritesVersionFactAttribute() => Skip = Versions.ToWrite is null ? "tests/Versions/write writes the files of a version" : null;
}
