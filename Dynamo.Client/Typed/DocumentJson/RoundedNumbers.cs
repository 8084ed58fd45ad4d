using System.Globalization;
using System.Text;
using System.Text.Json;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds a number that a rewrite of a document rounds, by comparing the two texts field by field.</summary>
internal static class RoundedNumbers
{
    // No name has it unescaped.
    private const char Separator = '\n';

    private static readonly Comparer<Number> ByValue = Comparer<Number>.Create((a, b) => a.Double.CompareTo(b.Double));

    /// <param name="stored">Valid JSON.</param>
    /// <param name="written">The document after an update, which may have replaced the number on purpose.</param>
    /// <param name="rewrite">Reads and writes the stored document without a change.</param>
    /// <param name="precision">That of the model's coarsest numeric type.</param>
    /// <returns>Null: no stored number is replaced by a nearby one.</returns>
    public static Number? FirstIn(
        ReadOnlySpan<byte> stored, ReadOnlySpan<byte> written, Func<byte[]> rewrite, NumberPrecision precision)
    {
        if (!HasLongNumber(stored, precision.SafeDigits)) return null;
        var (storedNumbers, rewrittenNumbers) = (NumbersIn(stored), NumbersIn(rewrite()));
        if (storedNumbers.SequenceEqual(rewrittenNumbers)) return null;
        var sharedPaths = storedNumbers.Select(number => number.Path).ToHashSet();
        sharedPaths.IntersectWith(rewrittenNumbers.Select(number => number.Path));
        var (before, after) = (BySlot(storedNumbers, sharedPaths), BySlot(rewrittenNumbers, sharedPaths));
        var updated = BySlot(NumbersIn(written), sharedPaths);
        var sortedByPath = after.GroupBy(entry => entry.Key.Path, entry => entry.Value)
            .ToDictionary(numbers => numbers.Key, numbers => numbers.Order(ByValue).ToArray());
        foreach (var (slot, lost) in before.Where(entry => !after.ContainsKey(entry.Key)))
        {
            var rounded = NearestTo(lost, sortedByPath.GetValueOrDefault(slot.Path, []));
            rounded.RemoveAll(number => !precision.MayRound(lost.Double, number.Double));
            if (rounded.Any(number => IsSpellingOf(lost, number))) continue;
            // Equal numbers at one path cannot be told apart, so any that the update keeps may be the rounded one.
            if (rounded.Any(number => updated.ContainsKey(new(slot.Path, number.Value, Occurrence: 0)))) return lost;
        }
        return null;
    }

    // Numbers with more digits than a double has may be equally near.
    private static List<Number> NearestTo(Number stored, Number[] sorted)
    {
        var found = Array.BinarySearch(sorted, stored, ByValue);
        var above = found < 0 ? ~found : found;
        var least = Math.Min(DistanceAt(above - 1), DistanceAt(above));
        List<Number> nearest = [];
        for (var i = above - 1; i >= 0 && DistanceAt(i) == least; i--) nearest.Add(sorted[i]);
        for (var i = above; i < sorted.Length && DistanceAt(i) == least; i++) nearest.Add(sorted[i]);
        // A number beyond the type's range may have become an infinity.
        nearest.AddRange(sorted.Take(1).Concat(sorted.TakeLast(1)).Where(end => double.IsInfinity(end.Double)));
        return nearest;

        double DistanceAt(int i) => i >= 0 && i < sorted.Length ? sorted[i].DistanceTo(stored) : double.PositiveInfinity;
    }

    // A rewrite may spell a name in another way, so the paths that only one text has count as one.
    private static Dictionary<Slot, Number> BySlot(List<Number> numbers, HashSet<string> sharedPaths) => numbers
        .GroupBy(number => (Path: sharedPaths.Contains(number.Path) ? number.Path : "", number.Value))
        .SelectMany(same => same.Select((number, i) => (new Slot(same.Key.Path, same.Key.Value, i), number)))
        .ToDictionary();

    // Other programs may print a binary number with as many digits as any such number needs.
    private static bool IsSpellingOf(Number stored, Number written)
    {
        if (written.Value == stored.Value) return true;
        // An integer may be an id or a count, of which every digit matters.
        if (!stored.Text.AsSpan().ContainsAny('.', 'e', 'E')) return false;
        if (stored.Is(written.Double, "G17")) return true;
        var isFloat = written.Is(written.Single, "R");
        var widened = (double)written.Single;
        return isFloat && (stored.Is(written.Single, "G9") || stored.Is(widened, "R") || stored.Is(widened, "G17"));
    }

    private static bool HasLongNumber(ReadOnlySpan<byte> json, int safeLength)
    {
        var reader = LenientJson.ReaderOf(json);
        while (reader.Read())
        {
            var isLong = reader.ValueSpan.Length > safeLength || reader.ValueSpan.ContainsAny("eE"u8);
            if (isLong && SingleAt(reader) is not null) return true;
        }
        return false;
    }

    // A collection may change its order, so a path has no index, and no key that is a number.
    private static List<Number> NumbersIn(ReadOnlySpan<byte> json)
    {
        var numbers = new List<Number>();
        var reader = LenientJson.ReaderOf(json);
        var parents = new Stack<string>();
        var path = "";
        while (reader.Read())
        {
            var single = SingleAt(reader);
            if (reader.TokenType == JsonTokenType.StartObject) parents.Push(path);
            if (reader.TokenType == JsonTokenType.EndObject) path = parents.Pop();
            if (reader.TokenType == JsonTokenType.PropertyName)
                path = single is null ? parents.Peek() + Separator + Encoding.UTF8.GetString(reader.ValueSpan) : parents.Peek();
            if (single is null) continue;
            var text = Encoding.UTF8.GetString(reader.ValueSpan);
            var value = SortKeyFormat.EncodeNumber(text) ?? (float.IsInfinity(single.Value) ? text : null);
            if (value is null) continue;
            var field = path[(path.LastIndexOf(Separator) + 1)..];
            numbers.Add(new(field, path.ToUpperInvariant(), text, value, single.Value));
        }
        return numbers;
    }

    // A read also takes a number from a string, or from the key of a dictionary.
    private static float? SingleAt(in Utf8JsonReader reader) =>
        float.TryParse(reader.ValueSpan, NumberStyles.Float, CultureInfo.InvariantCulture, out var single) ? single : null;

    /// <param name="Field">The name of the innermost field that has it.</param>
    /// <param name="Path">The names of all fields that have it, in upper case.</param>
    /// <param name="Text">As it is written.</param>
    /// <param name="Value">The same for all spellings of the number.</param>
    /// <param name="Single">The nearest float.</param>
    public sealed record Number(string Field, string Path, string Text, string Value, float Single)
    {
        public double Double { get; } = double.Parse(Text, CultureInfo.InvariantCulture);

        public double DistanceTo(Number other) => Double == other.Double ? 0 : Math.Abs(Double - other.Double);

        /// <summary>Whether the other number has this value when it is printed in that format.</summary>
        public bool Is(IFormattable other, string format) =>
            SortKeyFormat.EncodeNumber(other.ToString(format, CultureInfo.InvariantCulture)) == Value;
    }

    /// <summary>Identifies a number across the texts. Equal numbers at one path are counted from 0.</summary>
    private readonly record struct Slot(string Path, string Value, int Occurrence);
}
