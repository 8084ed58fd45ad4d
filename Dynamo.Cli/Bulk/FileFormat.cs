using Dynamo.Cli.Input;

namespace Dynamo.Cli.Bulk;

internal static class FileFormat
{
    public const string JsonLines = "jsonl";
    public const string Csv = "csv";

    /// <returns>Null if the extension names no format.</returns>
    public static string? Of(string path) =>
        Path.GetExtension(Compression.OfPath(path) is null ? path : Path.GetFileNameWithoutExtension(path))
            .ToLowerInvariant() switch
        {
            ".csv" => Csv,
            ".jsonl" or ".ndjson" or ".json" => JsonLines,
            _ => null,
        };
}
