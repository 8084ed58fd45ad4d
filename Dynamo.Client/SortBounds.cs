using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Core.Ring;

namespace Dynamo.Client;

/// <summary>A bound that is not written in the encoding of the items' sort keys.</summary>
/// <param name="Field">The bound's name, such as "below".</param>
/// <param name="Part">The index of the tuple's part; 0 if the sort key is no tuple.</param>
/// <param name="Encoding">"number", "time" or <see cref="Date"/>.</param>
internal sealed record BoundMismatch(string Field, int Part, string Encoding)
{
    /// <summary>Text that begins with an ISO date, as an import without a sort type stores times.</summary>
    public const string Date = "date";
}

/// <summary>
/// Checks the bounds of a query against a sort key of its collection. Bounds compare as bytes, so one in another
/// notation, such as 27 or 90d, selects all items or none.
/// </summary>
internal static partial class SortBounds
{
    private const int DateLength = 10;
    private const string LeastTime = "0001-01-01T00:00:00.0000000Z";

    /// <summary>Reads the sort key that the bounds must fit: the first one with the query's prefix.</summary>
    /// <returns>Null: the query has no bounds, or there is no such item.</returns>
    public static async Task<DynamoSortKey?> ReadFirstAsync(
        IDynamoClient client, DynamoQuery query, RequestSettings? settings, CancellationToken cancellation)
    {
        if (!BoundsOf(query).Any()) return null;
        var first = new DynamoQuery(query.Collection) { Prefix = query.Prefix, Limit = 1 };
        var items = client.QueryAsync(first, settings, cancellation);
        var item = await items.FirstOrDefaultAsync(cancellation).ConfigureAwait(false);
        return item?.Sort;
    }

    /// <summary>
    /// Where a part of the stored key is an encoded number or time, the same part of each bound must be in that encoding.
    /// A bound's last part may be the beginning of one, such as 2030-04. Text that begins with a date needs such a beginning too.
    /// </summary>
    public static IEnumerable<BoundMismatch> Mismatches(DynamoQuery query, DynamoSortKey stored)
    {
        var storedParts = PartsOf(stored);
        foreach (var (field, bound) in BoundsOf(query))
        {
            var parts = PartsOf(bound);
            foreach (var (index, (part, storedPart)) in parts.Zip(storedParts).Index())
            {
                var isLast = index == parts.Length - 1;
                if (IsNumber(storedPart) && !(isLast ? BeginsNumber(part) : IsNumber(part)))
                    yield return new(field, index, "number");
                if (IsTime(storedPart) && !(isLast ? BeginsTime(part) : IsTime(part)))
                    yield return new(field, index, "time");
                if (IsDatedText(storedPart) && !BeginsDate(part))
                    yield return new(field, index, BoundMismatch.Date);
            }
        }
    }

    private static IEnumerable<(string Field, DynamoSortKey Bound)> BoundsOf(DynamoQuery query)
    {
        if (query.From is { } from) yield return ("from", from);
        if (query.Above is { } above) yield return ("above", above);
        if (query.To is { } to) yield return ("to", to);
        if (query.Below is { } below) yield return ("below", below);
    }

    // Numbers and times contain no escapes. A final '!' makes a bound follow all tuples that begin with its parts.
    private static string[] PartsOf(DynamoSortKey key) =>
        Encoding.Latin1.GetString(key.Bytes.Span).TrimEnd('!').Split(' ');

    private static bool IsNumber(string part) => Number().IsMatch(part);

    private static bool BeginsNumber(string part) => IsNumber(part) || StartOfNumber().IsMatch(part);

    private static bool IsTime(string part) =>
        DateTime.TryParseExact(part, SortKeyFormat.TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    private static bool IsDatedText(string part) => part.Length >= DateLength && BeginsDate(part) && !IsTime(part);

    private static bool BeginsDate(string part) => BeginsTime(part[..Math.Min(part.Length, DateLength)]);

    // Only the fraction may be cut within its digits: 90 is not meant as the year 9000, nor 2030-1 as October.
    private static bool BeginsTime(string part)
    {
        if (part.Length >= LeastTime.Length) return IsTime(part);
        var rest = LeastTime[part.Length..];
        var cutsField = part is [.., >= '0' and <= '9'] && char.IsAsciiDigit(rest[0]) && !part.Contains('.');
        return !cutsField && IsTime(part + rest);
    }

    // Both patterns take linear time, so they need no timeout.
    [GeneratedRegex(@"\A(o|p[0-9]{3}[1-9][0-9]*(?<!0)|n[0-9]{3}[0-8][0-9]*(?<!9)~)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Number();

    [GeneratedRegex(@"\A([np][0-9]*)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex StartOfNumber();
}
