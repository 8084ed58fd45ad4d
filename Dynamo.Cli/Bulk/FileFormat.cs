namespace Dynamo.Cli.Bulk;

internal static class FileFormat
{
    public const string JsonLines = "jsonl";
    public const string Csv = "csv";

    public static bool IsGzip(string path) => path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase);

    /// <returns>Null if the extension names no format.</returns>
    public static string? Of(string path) =>
        Path.GetExtension(IsGzip(path) ? path[..^3] : path).ToLowerInvariant() switch
        {
            ".csv" => Csv,
            ".jsonl" or ".ndjson" or ".json" => JsonLines,
            _ => null,
        };
}
