using System.Text;
using System.Text.Unicode;

namespace Dynamo.Client.Typed;

/// <summary>The name by which a log finds its lines: their bucket, a slash, and the key of their collection.</summary>
internal static class LedgerName
{
    /// <summary>The name of a new ledger, such as "lines/wallets/u17". No two documents get the same one.</summary>
    public static string Of(string linesBucket, DynamoKey document)
    {
        var name = $"{linesBucket}/{Escaped(document.Bucket)}/{Escaped(document.Bytes.Span)}";
        return document.Sort is { } sort ? $"{name}/{Escaped(sort.Bytes.Span)}" : name;
    }

    /// <returns>The key of the collection. Null: the ledger is in another bucket.</returns>
    public static string? CollectionIn(string linesBucket, string name) =>
        name.StartsWith($"{linesBucket}/", StringComparison.Ordinal) ? name[(linesBucket.Length + 1)..] : null;

    private static string Escaped(string text) =>
        text.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    private static string Escaped(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes)
        ? Escaped(Encoding.UTF8.GetString(bytes))
        : string.Concat(bytes.ToArray().Select(next => $"%{next:X2}"));
}
