using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

/// <summary>Expands an argument of `dynamo import` into files.</summary>
internal static class ImportFiles
{
    /// <exception cref="UsageException">A file is missing, or a folder cannot be imported whole.</exception>
    public static string[] Of(string path)
    {
        if (path == "-" || File.Exists(path)) return [path];
        if (!Directory.Exists(path)) throw new UsageException($"there is no file '{path}'");
        try
        {
            var files = DynamoDbExport.IsIn(path) ? DynamoDbExport.CheckedParts(path) : InFolder(path);
            return files.Length > 0 ? files : throw new UsageException($"the folder '{path}' has no files to import");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{path}: {e.Message}");
        }
    }

    /// <summary>False for standard input, pipes and devices, which have no length.</summary>
    public static bool CanBeReadTwice(string path) => path != "-"
        && (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)) is FileInfo { Exists: true, Length: > 0 };

    private static string[] InFolder(string folder)
    {
        var entries = Directory.GetFileSystemEntries(folder).Where(path => !Path.GetFileName(path).StartsWith('.'))
            .Order(StringComparer.Ordinal).ToArray();
        return Array.Find(entries, Directory.Exists) is { } nested
            ? throw new UsageException($"'{nested}' is a subfolder: name the files, or a folder that has only files")
            : entries;
    }
}
