using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Client.Syntax;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Paging;

/// <summary>
/// Judges the bounds of queries and deletes against the sort keys of their collection. Bounds compare as bytes, so one
/// in another encoding, such as 27 or 90d, selects all items or none.
/// </summary>
internal static partial class SortBounds
{
    private const int YearLength = 4;
    private const int MonthLength = 7;
    private const int DateLength = 10;
    private const string LeastTime = "0001-01-01T00:00:00.0000000Z";

    /// <summary>Reads a sort key to judge the bounds by, whether or not they select it.</summary>
    /// <remarks>A read from the end need not pass the items that were deleted by age.</remarks>
    /// <returns>Null: the query has no bounds, or no item was found.</returns>
    public static async Task<DynamoSortKey?> ReadSampleAsync(
        IDynamoClient client, DynamoQuery query, bool fromEnd, RequestSettings? settings, CancellationToken cancellation)
    {
        if (!query.HasBounds) return null;
        var sample = new DynamoQuery(query.Collection)
        {
            Prefix = query.Prefix ?? SharedParts(query),
            Descending = fromEnd,
            Limit = 1,
        };
        var page = await client.QueryPageAsync(sample, "", settings, cancellation).ConfigureAwait(false);
        return page.Items is [var item] ? item.Sort : default(DynamoSortKey?);
    }

    /// <summary>Accepts any bounds if there is no sort key to judge them by.</summary>
    /// <exception cref="DynamoBadRequestException">A bound does not compare with the sort key.</exception>
    public static void Require(DynamoQuery query, DynamoSortKey? stored, bool isDelete)
    {
        if (stored is { } key && Judge(query, key, isDelete) is { } mismatch)
            throw DynamoBadRequestException.Of(new(mismatch.Describe(key, query.Notation, isDelete), mismatch.Field));
    }

    /// <summary>Compares each bound with a stored sort key, part by part.</summary>
    /// <returns>The first part that does not fit; null: all fit.</returns>
    public static BoundMismatch? Judge(DynamoQuery query, DynamoSortKey stored, bool isDelete)
    {
        var storedParts = PartsOf(stored);
        foreach (var (field, bound) in BoundsOf(query))
        {
            var parts = PartsOf(bound);
            for (var index = 0; index < Math.Min(parts.Length, storedParts.Length); index++)
            {
                var type = query.TypeOfPart(index);
                var isText = type is SortType.Text or SortType.Hex;
                if (isText && !isDelete) continue;
                var part = new BoundPart(field, parts[index], IsLast: index == parts.Length - 1, type);
                if (FaultOf(part, storedParts[index]) is { } fault) return new(field, index, fault);
            }
        }
        return null;

        BoundFault? FaultOf(BoundPart bound, string item)
        {
            if (IsNumber(item)) return FitsNumbers(bound) ? null : BoundFault.NoNumber;
            if (IsTime(item)) return FaultAgainstTimes(bound);
            if (isDelete && IsDatedText(item) && !BeginsDate(bound.Text, separator: item[YearLength])) return BoundFault.NoDate;
            if (!IsEncoded(bound)) return null;
            // Other text, such as "#profile", may lie beside encoded items. Only its deletion would be a mistake.
            var isPlainValue = IsDatedText(item) || SortKeyFormat.EncodeNumber(item) is not null;
            if (isPlainValue) return isDelete || bound.Type is not null ? BoundFault.PlainItems : null;
            return isDelete && query.ToRange().Contains(stored.Bytes.Span) ? BoundFault.TextInRange : null;
        }
    }

    private static bool FitsNumbers(BoundPart bound) =>
        IsNumber(bound.Text) || (bound.IsLast && StartOfNumber().IsMatch(bound.Text));

    private static BoundFault? FaultAgainstTimes(BoundPart bound)
    {
        if (IsTime(bound.Text)) return null;
        // The beginning of a time sorts below that time: 'above' would include its item, and 'to' would miss it.
        var mayBeShort = bound is { IsLast: true, Field: "from" or "below" } or { IsLast: true, Text: "" };
        return mayBeShort && BeginsTime(bound.Text) ? null : BoundFault.NoTime;
    }

    // Text such as "o" or "p1239" looks like an encoded number by chance.
    private static bool IsEncoded(BoundPart bound) =>
        IsTime(bound.Text) || (IsNumber(bound.Text) && bound.Type is not (SortType.Text or SortType.Hex));

    private static IEnumerable<(string Field, DynamoSortKey Bound)> BoundsOf(DynamoQuery query)
    {
        if (query.From is { } from) yield return ("from", from);
        if (query.Above is { } above) yield return ("above", above);
        if (query.To is { } to) yield return ("to", to);
        if (query.Below is { } below) yield return ("below", below);
    }

    // Tuples with other first parts cannot lie between the bounds, and their further parts may have other encodings.
    private static DynamoSortKey? SharedParts(DynamoQuery query)
    {
        if ((query.From ?? query.Above, query.To ?? query.Below) is not ({ } lower, { } upper)) return null;
        var shared = lower.Bytes[..lower.Bytes.Span.CommonPrefixLength(upper.Bytes.Span)];
        var length = shared.Span.LastIndexOf((byte)' ') + 1;
        return length > 0 ? new DynamoSortKey(shared[..length]) : default(DynamoSortKey?);
    }

    // Numbers and times contain no escapes. A final '!' makes a bound follow all tuples that begin with its parts.
    private static string[] PartsOf(DynamoSortKey key) =>
        Encoding.Latin1.GetString(key.Bytes.Span).TrimEnd('!').Split(' ');

    private static bool IsNumber(string part) => Number().IsMatch(part);

    private static bool IsTime(string part) => part.Length == LeastTime.Length
        && DateTime.TryParseExact(part, SortKeyFormat.TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    private static bool IsDatedText(string part) =>
        part.Length >= MonthLength && part[YearLength] is '-' or '/' && BeginsDate(part, separator: part[YearLength]);

    private static bool BeginsDate(string part, char separator)
    {
        var date = part[..Math.Min(part.Length, DateLength)];
        return (separator == '-' || !date.Contains('-')) && BeginsTime(date.Replace(separator, '-'));
    }

    // A year needs its dash, since 3600 may be meant as seconds. Only the fraction may be cut within its digits:
    // 2030-1 is not meant as October.
    private static bool BeginsTime(string part)
    {
        if (part.Length >= LeastTime.Length) return IsTime(part);
        if (part.Length == YearLength) return false;
        var rest = LeastTime[part.Length..];
        var cutsField = part is [.., >= '0' and <= '9'] && char.IsAsciiDigit(rest[0]) && !part.Contains('.');
        return !cutsField && IsTime(part + rest);
    }

    // Both patterns take linear time, so they need no timeout.
    [GeneratedRegex(@"\A(o|p[0-9]{3}[1-9][0-9]*(?<!0)|n[0-9]{3}[0-8][0-9]*(?<!9)~)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Number();

    [GeneratedRegex(@"\A([np][0-9]*)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex StartOfNumber();

    /// <summary>One part of a bound, with the type that the caller has named for it, if any.</summary>
    private readonly record struct BoundPart(string Field, string Text, bool IsLast, SortType? Type);
}
