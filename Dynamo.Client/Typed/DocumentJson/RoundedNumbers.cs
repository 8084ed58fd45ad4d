using System.Globalization;
using System.Text;
using System.Text.Json;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds a number that a rewrite of a document rounds, by comparing the two texts field by field.</summary>
internal static class RoundedNumbers
{
    // Even a float keeps a number of so many characters, unless it has a negative exponent.
    private const int SafeLength = 6;

    // Below this, a decimal has fewer digits than a double, and so rounds a number by more.
    private const float Tiny = 1e-12f;

    // No name has it unescaped.
    private const char Separator = '\n';

    private static readonly JsonReaderOptions Lenient =
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = int.MaxValue };

    /// <param name="stored">Valid JSON.</param>
    /// <param name="written">The document after an update, which may have replaced the number on purpose.</param>
    /// <param name="rewrite">Reads and writes the stored document without a change.</param>
    /// <returns>Null: no stored number is replaced by a nearby one.</returns>
    public static Number? FirstIn(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> written, Func<byte[]> rewrite)
    {
        if (!HasLongNumber(stored)) return null;
        var (storedNumbers, rewrittenNumbers) = (NumbersIn(stored), NumbersIn(rewrite()));
        if (storedNumbers.SequenceEqual(rewrittenNumbers)) return null;
        var sharedPaths = storedNumbers.Select(number => number.Path).ToHashSet();
        sharedPaths.IntersectWith(rewrittenNumbers.Select(number => number.Path));
        var (before, after) = (BySlot(storedNumbers, sharedPaths), BySlot(rewrittenNumbers, sharedPaths));
        var updated = BySlot(NumbersIn(written), sharedPaths);
        var nearby = after.ToLookup(entry => (entry.Key.Path, entry.Value.Vicinity), entry => entry.Value);
        foreach (var (slot, lost) in before.Where(entry => !after.ContainsKey(entry.Key)))
        {
            // A number halfway between two floats may be rounded into the vicinity of either.
            float[] vicinities = [MathF.BitDecrement(lost.Vicinity), lost.Vicinity, MathF.BitIncrement(lost.Vicinity)];
            var rounded = NearestTo(lost, [.. vicinities.SelectMany(vicinity => nearby[(slot.Path, vicinity)])]);
            if (rounded.Any(number => IsSpellingOf(lost, number))) continue;
            // Equal numbers at one path cannot be told apart, so any that the update keeps may be the rounded one.
            if (rounded.Any(number => updated.ContainsKey(new(slot.Path, number.Value, Occurrence: 0)))) return lost;
        }
        return null;
    }

    // Numbers with more digits than a double has may be equally near.
    private static Number[] NearestTo(Number stored, Number[] numbers)
    {
        var least = numbers.Min(number => (double?)number.DistanceTo(stored));
        return [.. numbers.Where(number => number.DistanceTo(stored) == least)];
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

    private static bool HasLongNumber(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, Lenient);
        while (reader.Read())
        {
            var isLong = reader.ValueSpan.Length > SafeLength || reader.ValueSpan.LastIndexOf((byte)'-') > 0;
            if (isLong && SingleAt(reader) is not null) return true;
        }
        return false;
    }

    // A collection may change its order, so a path has no index, and no key that is a number.
    private static List<Number> NumbersIn(ReadOnlySpan<byte> json)
    {
        var numbers = new List<Number>();
        var reader = new Utf8JsonReader(json, Lenient);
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
            if (SortKeyFormat.EncodeNumber(text) is not { } value) continue;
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
        /// <summary>The same for a number and its rounded value, or the next float.</summary>
        public float Vicinity => Math.Abs(Single) < Tiny ? 0 : Single;

        public double Double { get; } = double.Parse(Text, CultureInfo.InvariantCulture);

        public double DistanceTo(Number other) => Math.Abs(Double - other.Double);

        /// <summary>Whether the other number has this value when it is printed in that format.</summary>
        public bool Is(IFormattable other, string format) =>
            SortKeyFormat.EncodeNumber(other.ToString(format, CultureInfo.InvariantCulture)) == Value;
    }

    /// <summary>Identifies a number across the texts. Equal numbers at one path are counted from 0.</summary>
    private readonly record struct Slot(string Path, string Value, int Occurrence);
}
