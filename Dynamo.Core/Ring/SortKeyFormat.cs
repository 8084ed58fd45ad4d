using System.Globalization;
using System.Text.RegularExpressions;

namespace Dynamo.Core.Ring;

/// <summary>
/// The order-preserving encodings of numbers, times and tuples. They are permanent (docs/internals/formats.md).
/// </summary>
internal static partial class SortKeyFormat
{
    public const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'";

    private const int MaxExponent = 499;
    private const int EscapeDigits = 2;
    private const string Zero = "o";

    // The separator sorts below the escape, and the escape below every byte that stands for itself.
    private const byte Separator = (byte)' ', Escape = (byte)'!';

    /// <returns>Null: the text is no number, or its exponent is out of range.</returns>
    public static string? EncodeNumber(string number)
    {
        // Most terms of an index are words, which need no pattern.
        if (number is not [(>= '0' and <= '9') or '+' or '-' or '.', ..]) return null;
        if (Number().Match(number) is not { Success: true, Groups: var parts }) return null;
        var all = parts["whole"].Value + parts["fraction"].Value;
        var digits = all.TrimStart('0');
        if (digits.Length == 0) return all.Length > 0 ? Zero : null;
        var exponent = (parts["exponent"].Success ? int.Parse(parts["exponent"].Value, CultureInfo.InvariantCulture) : 0)
            + digits.Length - parts["fraction"].Length - 1;
        return Math.Abs(exponent) > MaxExponent ? null
            : number[0] == '-' ? $"n{MaxExponent - exponent:000}{Complement(digits.TrimEnd('0'))}~"
            : $"p{MaxExponent + 1 + exponent:000}{digits.TrimEnd('0')}";
    }

    /// <returns>The number in scientific notation.</returns>
    public static string DecodeNumber(string encoded)
    {
        if (encoded == Zero) return "0";
        if (!EncodedNumber().IsMatch(encoded)) throw new FormatException($"the sort key {encoded} is no number");
        var biased = int.Parse(encoded.AsSpan(1, 3), CultureInfo.InvariantCulture);
        return encoded[0] == 'p'
            ? FormattableString.Invariant($"0.{encoded[4..]}E{biased - MaxExponent}")
            : FormattableString.Invariant($"-0.{Complement(encoded[4..^1])}E{MaxExponent + 1 - biased}");
    }

    public static string EncodeTime(DateTimeOffset time) =>
        time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    public static byte[] Join(ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        var length = Math.Max(0, parts.Length - 1);
        foreach (var part in parts) length += EscapedLength(part.Span);
        var joined = new byte[length];
        var at = 0;
        for (var index = 0; index < parts.Length; index++)
        {
            if (index > 0) joined[at++] = Separator;
            foreach (var next in parts[index].Span)
            {
                joined[at++] = next > Escape ? next : Escape;
                if (next > Escape) continue;
                Convert.TryToHexString([next], joined.AsSpan(at), out var digits);
                at += digits;
            }
        }
        return joined;
    }

    /// <summary>The length of a part within a tuple.</summary>
    public static int EscapedLength(ReadOnlySpan<byte> part)
    {
        var length = part.Length;
        foreach (var next in part) length += next > Escape ? 0 : EscapeDigits;
        return length;
    }

    /// <returns>Null: an escape is malformed.</returns>
    public static List<byte[]>? TrySplit(ReadOnlySpan<byte> tuple)
    {
        List<byte[]> parts = [];
        foreach (var range in tuple.Split(Separator))
        {
            if (Unescape(tuple[range]) is not { } part) return null;
            parts.Add(part);
        }
        return parts;
    }

    /// <returns>Null: no separator ends the first part, or the part is malformed.</returns>
    public static byte[]? FirstOfSeveral(ReadOnlySpan<byte> tuple) =>
        tuple.IndexOf(Separator) is >= 0 and var end ? Unescape(tuple[..end]) : null;

    private static byte[]? Unescape(ReadOnlySpan<byte> escaped)
    {
        if (!escaped.Contains(Escape)) return escaped.ToArray();
        var part = new List<byte>(escaped.Length);
        for (var at = 0; at < escaped.Length; at++)
        {
            var next = escaped[at];
            if (next == Escape)
            {
                if (at + EscapeDigits >= escaped.Length) return null;
                if (!byte.TryParse(escaped.Slice(at + 1, EscapeDigits), NumberStyles.AllowHexSpecifier, null, out next)) return null;
                at += EscapeDigits;
            }
            part.Add(next);
        }
        return [.. part];
    }

    private static string Complement(string digits) => string.Concat(digits.Select(digit => (char)('9' - digit + '0')));

    // Both patterns take linear time, so they need no timeout.
    [GeneratedRegex(
        @"\A[+-]?(?<whole>[0-9]*)(\.(?<fraction>[0-9]*))?([eE](?<exponent>[+-]?[0-9]{1,6}))?\z",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Number();

    [GeneratedRegex(@"\A(p[0-9]{4,}|n[0-9]{4,}~)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EncodedNumber();
}
