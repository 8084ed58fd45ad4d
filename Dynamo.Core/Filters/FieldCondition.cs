using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;

namespace Dynamo.Core.Filters;

/// <summary>A condition on a field of a stored value, such as units>0 (docs/use/totals.md).</summary>
internal sealed partial class FieldCondition
{
    private const string Field = "where";
    private const string Signs = "=!<>";
    private static readonly string[] Operators = ["=", "!=", "<", "<=", ">", ">="];

    private readonly string _path;
    private readonly string _operator;
    private readonly FieldTerm _term;

    // Null: the operand is neither a number nor a time.
    private readonly (IndexSortType Type, string Encoded)? _bound;

    private FieldCondition(string path, string sign, string operand)
    {
        (_path, _operator, _term) = (path, sign, FieldTerm.Of(operand, ignoresCase: false));
        foreach (var type in (IndexSortType[])[IndexSortType.Time, IndexSortType.Number])
            if (FieldTerms.EncodeSort(type, operand) is { } encoded) _bound = (type, encoded);
    }

    [GeneratedRegex(" (?:and|or|&&) [^ ]+ ?[=!<>]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex Conjunction { get; }

    private bool IsEquality => _operator is "=" or "!=";

    /// <returns>Null: the text is no condition, and the violation says why.</returns>
    public static FieldCondition? Parse(string text, out Violation? violation)
    {
        var start = text.AsSpan().IndexOfAny(Signs) is >= 0 and var at ? at : text.Length;
        var rest = text[start..].AsSpan().TrimStart(Signs).ToString();
        var (path, sign, operand) = (text[..start].Trim(' '), text[start..^rest.Length], rest.Trim(' '));
        var condition = new FieldCondition(path, sign, operand);
        violation = !Operators.Contains(sign)
            ? new($"a condition is a field, one of {string.Join(' ', Operators)} and a value, such as units>0 (got '{text}')", Field)
            : ValidatePath(path, Field, "the field of a condition") ?? condition.ValidateOperand(operand);
        return violation is null ? condition : null;
    }

    /// <summary>Also refuses the syntax of other tools, which would name a field that no record has.</summary>
    public static Violation? ValidatePath(string path, string field, string subject) =>
        path is ['"' or '\'', ..] or ['-', '-', ..] or [.., '~'] || path.Contains(',', StringComparison.Ordinal)
            ? new($"{subject} must be one name without quotes, such as units (got '{path}')", field)
            : JsonFields.ValidatePath(path, field, subject);

    /// <returns>Whether the condition holds. With a fault, that cannot be judged.</returns>
    public (bool Holds, string? Fault) Judge(JsonElement value)
    {
        string? fault = null;
        foreach (var field in JsonFields.Find(value, _path))
        {
            var isHit = IsHit(field);
            if (isHit is true) return (_operator != "!=", null);
            if (isHit is null) fault = IsEquality ? $"{_path} is an object" : $"{_path} is not {FieldTerms.Expected(_bound!.Value.Type)}";
        }
        return (_operator == "!=", fault);
    }

    private Violation? ValidateOperand(string operand) => operand switch
    {
        ['"', .., '"'] or ['\'', .., '\''] => new($"write the value of a condition without quotes (got {operand})", Field),
        _ when Conjunction.IsMatch(operand) => new($"give each condition by itself: all must hold (got '{operand}')", Field),
        _ when !IsEquality && _bound is null =>
            new($"{_path}{_operator} takes a number or {FieldTerms.Expected(IndexSortType.Time)} (got '{operand}')", Field),
        _ => null,
    };

    private bool? IsHit(JsonElement field)
    {
        if (field.ValueKind == JsonValueKind.Object) return null;
        if (IsEquality) return FieldTerm.Of(field, ignoresCase: false).Is(_term);
        var (type, bound) = _bound!.Value;
        if (FieldTerms.EncodeSort(type, JsonFields.TextOf(field)) is not { } encoded) return null;
        var order = string.CompareOrdinal(encoded, bound);
        return order == 0 ? _operator[^1] == '=' : _operator[0] == (order < 0 ? '<' : '>');
    }
}
