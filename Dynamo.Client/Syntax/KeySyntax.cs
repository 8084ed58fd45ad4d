using System.Text;

namespace Dynamo.Client.Syntax;

/// <summary>How keys are printed, and parsed back from the command line.</summary>
internal static class KeySyntax
{
    /// <summary>Text if the key can be passed as an argument, otherwise 0x and hex.</summary>
    public static string Format(ReadOnlySpan<byte> key, bool asHex = false) =>
        !asHex && Encoding.UTF8.GetString(key) is var text && !text.Any(c => char.IsControl(c) || c == '\uFFFD')
            ? text
            : $"0x{Convert.ToHexStringLower(key)}";

    /// <exception cref="DynamoBadRequestException">Hex was expected.</exception>
    public static DynamoKey Parse(string text, bool isHex, string bucket, DynamoSortKey? sort = null) => isHex
        ? new DynamoKey(FromHex(text) ?? throw NotHex(text), bucket) { Sort = sort }
        : new DynamoKey(text, bucket) { Sort = sort };

    /// <summary>True if <see cref="Format"/> prints some binary key as this text.</summary>
    public static bool LooksBinary(string text) => FromHex(text) is [_, ..] key && Format(key) == text;

    public static byte[]? FromHex(string text)
    {
        var digits = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
        return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits) : null;
    }

    private static DynamoBadRequestException NotHex(string text) =>
        DynamoBadRequestException.Of(new($"the key '{text}' is not hex", "key"));
}
