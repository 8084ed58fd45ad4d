using System.Security.Cryptography;
using System.Text.Json;
using Dynamo.Cli.Input;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

/// <summary>The folder of an Amazon DynamoDB export, checked against its manifests before anything is imported.</summary>
internal static class DynamoDbExport
{
    private const string Manifest = "manifest-files.json";
    private const string Summary = "manifest-summary.json";

    public static bool IsIn(string folder) => File.Exists(Path.Combine(folder, Manifest));

    /// <returns>The paths of the data files.</returns>
    /// <exception cref="UsageException">A file is missing, damaged or incomplete.</exception>
    public static string[] CheckedParts(string folder)
    {
        var parts = Read(Path.Combine(folder, Manifest), path => File.ReadLines(path)
            .Where(line => !string.IsNullOrWhiteSpace(line))
            .Select(line => JsonValues.Parse(line, json => PartOf(json, folder))).ToArray());
        if (Array.Find(parts, part => !File.Exists(part.Path)) is { } missing)
            throw new UsageException($"'{missing.Path}' is in {Manifest} but missing: download a full export");
        CheckTotal(folder, parts);
        foreach (var part in parts)
        {
            if (Read(part.Path, _ => Mismatch(part)) is { } mismatch)
                throw new UsageException($"'{part.Path}' {mismatch}: download it again. Nothing was imported");
        }
        return [.. parts.Select(part => part.Path)];
    }

    // Only the summary shows that the manifest itself has lost lines.
    private static void CheckTotal(string folder, Part[] parts)
    {
        var summary = Path.Combine(folder, Summary);
        if (!File.Exists(summary) || Array.Exists(parts, part => part.Items is null)) return;
        var listed = parts.Sum(part => (decimal?)part.Items);
        if (Read(summary, path => JsonValues.Parse(File.ReadAllText(path), ItemCount)) is { } total && total != listed)
            throw new UsageException($"{summary} counts {total} items, but {Manifest} lists {listed}: download both again");
    }

    private static string? Mismatch(Part part)
    {
        using var file = File.OpenRead(part.Path);
        if (part.Items is { } expected && CountLines(part.Path) is var items && items != expected)
            return $"has {items} items, but {Manifest} lists {expected}";
#pragma warning disable CA5351 // The manifest's format prescribes MD5.
        return part.Md5 is null || part.Md5 == Convert.ToBase64String(MD5.HashData(file))
            ? null : $"does not match its MD5 checksum in {Manifest}";
#pragma warning restore CA5351
    }

    private static long CountLines(string path)
    {
        using var file = File.OpenRead(path);
        using var input = new TextInput(file);
        var count = 0L;
        while (input.ReadLine() is { } line) count += string.IsNullOrWhiteSpace(line) ? 0 : 1;
        return count;
    }

    private static Part PartOf(JsonElement json, string folder) => new(
        Path.Combine(folder, "data", Path.GetFileName(json.Required("dataFileS3Key").ToString())),
        ItemCount(json),
        json.Text("md5Checksum"));

    private static long? ItemCount(JsonElement json) => json.Optional("itemCount") switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } number when number.TryGetInt64(out var count) => count,
        _ => throw new BadRecordException("\"itemCount\" must be an integer"),
    };

    private static T Read<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or BadRecordException)
        {
            throw new UsageException($"{path}: {e.Message}");
        }
    }

    private sealed record Part(string Path, long? Items, string? Md5);
}
