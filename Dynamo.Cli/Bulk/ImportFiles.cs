using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

/// <summary>Expands an argument of `dynamo import` into files.</summary>
internal static class ImportFiles
{
    private const string DynamoDbManifest = "manifest-files.json";

    /// <exception cref="UsageException">A file is missing, or a folder cannot be imported whole.</exception>
    public static string[] Of(string path)
    {
        if (path == "-" || File.Exists(path)) return [path];
        if (!Directory.Exists(path)) throw new UsageException($"there is no file '{path}'");
        var manifest = Path.Combine(path, DynamoDbManifest);
        try
        {
            var files = File.Exists(manifest) ? Listed(manifest, Path.Combine(path, "data")) : InFolder(path);
            return files.Length > 0 ? files : throw new UsageException($"the folder '{path}' has no files to import");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadRecordException)
        {
            throw new UsageException($"{(File.Exists(manifest) ? manifest : path)}: {e.Message}");
        }
    }

    private static string[] InFolder(string folder)
    {
        var entries = Directory.GetFileSystemEntries(folder).Where(path => !Path.GetFileName(path).StartsWith('.'))
            .Order(StringComparer.Ordinal).ToArray();
        return Array.Find(entries, Directory.Exists) is { } nested
            ? throw new UsageException($"'{nested}' is a subfolder: name the files, or a folder that has only files")
            : entries;
    }

    private static string[] Listed(string manifest, string data)
    {
        var parts = File.ReadLines(manifest).Where(line => !string.IsNullOrWhiteSpace(line))
            .Select(line => JsonValues.Parse(line, json => json.Required("dataFileS3Key").ToString()))
            .Select(key => Path.Combine(data, Path.GetFileName(key))).ToArray();
        return Array.Find(parts, part => !File.Exists(part)) is { } missing
            ? throw new UsageException($"'{missing}' is in {DynamoDbManifest} but missing: download a full export")
            : parts;
    }
}
