using System.Globalization;
using System.Text;
using System.Text.Json;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds a number that a rewrite of a document rounds, by comparing the numbers of the two texts.</summary>
internal static class RoundedNumbers
{
    // Even a float keeps a number of so many characters.
    private const int SafeLength = 6;

    private static readonly JsonReaderOptions Lenient =
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = int.MaxValue };

    /// <param name="stored">Valid JSON.</param>
    /// <param name="written">The document after an update, which may have replaced the number on purpose.</param>
    /// <param name="rewrite">Reads and writes the stored document without a change.</param>
    /// <returns>Null: no stored number is replaced by a nearby one.</returns>
    public static Number? FirstIn(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> written, Func<byte[]> rewrite)
    {
        if (NumbersIn(stored, minLength: SafeLength + 1).Count == 0) return null;
        var before = NumbersIn(stored);
        var after = NumbersIn(rewrite());
        var added = after.ExceptBy(before.Select(number => number.Value), number => number.Value).ToList();
        if (added.Count == 0) return null;
        var kept = added.IntersectBy(NumbersIn(written).Select(number => number.Value), number => number.Value)
            .ToLookup(number => number.Single);
        return before.ExceptBy(after.Select(number => number.Value), number => number.Value)
            .FirstOrDefault(lost => kept[lost.Single].Any() && !kept[lost.Single].Any(next => IsSpellingOf(lost, next)));
    }

    // Other programs may print a binary number with as many digits as any such number needs.
    private static bool IsSpellingOf(Number stored, Number written)
    {
        var invariant = CultureInfo.InvariantCulture;
        string[] spellings =
        [
            double.Parse(written.Text, invariant).ToString("G17", invariant), written.Single.ToString("G9", invariant),
            ((double)written.Single).ToString("R", invariant), ((double)written.Single).ToString("G17", invariant),
        ];
        return Array.Exists(spellings, spelling => SortKeyFormat.EncodeNumber(spelling) == stored.Value);
    }

    // A read also takes a number from a string.
    private static List<Number> NumbersIn(ReadOnlySpan<byte> json, int minLength = 1)
    {
        var numbers = new List<Number>();
        var reader = new Utf8JsonReader(json, Lenient);
        ReadOnlySpan<byte> name = default;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName) name = reader.ValueSpan;
            if (reader.TokenType is not (JsonTokenType.Number or JsonTokenType.String)) continue;
            if (reader.ValueSpan.Length < minLength) continue;
            if (!float.TryParse(reader.ValueSpan, NumberStyles.Float, CultureInfo.InvariantCulture, out var single)) continue;
            var text = Encoding.UTF8.GetString(reader.ValueSpan);
            if (SortKeyFormat.EncodeNumber(text) is { } value) numbers.Add(new(Encoding.UTF8.GetString(name), text, value, single));
        }
        return numbers;
    }

    /// <param name="Field">The name of the last field that begins before it.</param>
    /// <param name="Text">As it is written.</param>
    /// <param name="Value">The same for all spellings of the number.</param>
    /// <param name="Single">The same for nearby numbers.</param>
    public sealed record Number(string Field, string Text, string Value, float Single);
}
