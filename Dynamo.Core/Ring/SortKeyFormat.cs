using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Dynamo.Core.Ring;

/// <summary>
/// The order-preserving encodings of numbers, times and tuples. They are permanent (docs/internals/formats.md).
/// </summary>
internal static partial class SortKeyFormat
{
    public const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'";

    private const int MaxExponent = 499;
    private const string Zero = "o";

    // The separator sorts below the escape, and the escape below every byte that stands for itself.
    private const byte Separator = (byte)' ', Escape = (byte)'!';

    /// <returns>Null: the text is no number, or its exponent is out of range.</returns>
    public static string? EncodeNumber(string number)
    {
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

    public static byte[] Join(IEnumerable<ReadOnlyMemory<byte>> parts)
    {
        var joined = new List<byte>();
        foreach (var (index, part) in parts.Index())
        {
            if (index > 0) joined.Add(Separator);
            foreach (var next in part.Span)
            {
                if (next > Escape) joined.Add(next);
                else joined.AddRange([Escape, .. Encoding.ASCII.GetBytes($"{next:X2}")]);
            }
        }
        return [.. joined];
    }

    public static IEnumerable<byte[]> Split(ReadOnlySpan<byte> tuple)
    {
        List<List<byte>> parts = [[]];
        for (var at = 0; at < tuple.Length; at++)
        {
            if (tuple[at] == Separator) parts.Add([]);
            else if (tuple[at] != Escape) parts[^1].Add(tuple[at]);
            else if ((at += 2) >= tuple.Length) throw new FormatException("the sort key ends within an escape");
            else parts[^1].Add(
                byte.Parse(tuple.Slice(at - 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
        }
        return parts.Select(part => part.ToArray());
    }

    /// <returns>Null: no separator ends the first part, or the part is malformed.</returns>
    public static byte[]? FirstOfSeveral(ReadOnlySpan<byte> tuple)
    {
        try
        {
            return tuple.IndexOf(Separator) is >= 0 and var end ? Split(tuple[..end]).Single() : null;
        }
        catch (FormatException)
        {
            return null;
        }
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
