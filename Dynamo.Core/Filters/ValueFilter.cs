using System.Globalization;
using System.Text.Json;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Filters;

/// <summary>What a <see cref="ValueFilter"/> makes of a value, or of all siblings of a key.</summary>
/// <param name="Summands">Null: it is no match. Otherwise one for each summed path, which is null if the field is missing.</param>
/// <param name="Fault">Why it cannot be judged.</param>
internal readonly record struct Verdict(decimal?[]? Summands, string? Fault = null)
{
    public static Verdict Unknown(string fault) => new(null, fault);

    /// <summary>A page has a key if any sibling matches.</summary>
    public static Verdict OfAny(Verdict one, Verdict other) =>
        one.Summands is not null || other is (null, null) ? one : other;

    /// <summary>A total takes a key only if its siblings agree.</summary>
    public static Verdict OfAll(Verdict one, Verdict other)
    {
        if ((one.Fault ?? other.Fault) is { } fault) return Unknown(fault);
        var agree = one.Summands is null ? other.Summands is null : other.Summands?.SequenceEqual(one.Summands) == true;
        return agree ? one : Unknown("its siblings would give different totals: resolve them, and read again");
    }
}

/// <summary>Conditions that must all hold, and the fields to sum in the matches (docs/use/totals.md).</summary>
internal sealed class ValueFilter(FieldCondition[] conditions, string[] summedPaths)
{
    public IReadOnlyList<string> SummedPaths => summedPaths;

    /// <summary>Every value matches, whatever it holds.</summary>
    public bool IsEmpty => conditions.Length + summedPaths.Length == 0;

    public Verdict Judge(ReadOnlyMemory<byte> value) =>
        IsEmpty ? new([]) : JsonFields.Read(value, this, static (root, filter) => filter.Judge(root), Verdict.Unknown);

    private static decimal? NumberOf(JsonElement field)
    {
        if (field.ValueKind == JsonValueKind.Number) return field.TryGetDecimal(out var plain) ? plain : null;
        var text = JsonFields.TextOf(field);
        return SortKeyFormat.EncodeNumber(text) is not null
            && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var quoted) ? quoted : null;
    }

    // One condition that fails decides the value, even if another cannot be judged.
    private Verdict Judge(JsonElement value)
    {
        string? firstFault = null;
        foreach (var condition in conditions)
        {
            var (holds, fault) = condition.Judge(value);
            if (fault is null && !holds) return default;
            firstFault ??= fault;
        }
        return firstFault is null ? SummandsOf(value) : Verdict.Unknown(firstFault);
    }

    private Verdict SummandsOf(JsonElement value)
    {
        var summands = new decimal?[summedPaths.Length];
        for (var i = 0; i < summands.Length; i++)
        {
            var fields = JsonFields.Find(value, summedPaths[i], max: 2);
            if (fields is []) continue;
            if (fields.Count > 1) return Verdict.Unknown($"{summedPaths[i]} has several values");
            summands[i] = NumberOf(fields[0]);
            if (summands[i] is not null) continue;
            var isEmpty = fields[0].ValueKind == JsonValueKind.String && fields[0].ValueEquals(""u8);
            return Verdict.Unknown(summedPaths[i] + (isEmpty
                ? $" is empty: leave such records out with the condition {summedPaths[i]}!="
                : " is not a number of at most 28 digits"));
        }
        return new(summands);
    }
}
