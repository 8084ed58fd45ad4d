using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds the stored numbers that have more digits than their <c>double</c> or <c>float</c> member holds.</summary>
internal static class RoundedNumbers
{
    /// <returns>The JSON path of each such number, with its text.</returns>
    public static IEnumerable<(string Path, string Number)> In(JsonElement json, JsonTypeInfo contract) => json.ValueKind switch
    {
        JsonValueKind.Number when IsRounded(json, contract.Type) => [("", json.GetRawText())],
        JsonValueKind.Array => json.EnumerateArray().SelectMany((element, index) =>
            Beneath(element, contract.ElementType, contract).Select(found => ($"[{index}]{found.Path}", found.Number))),
        JsonValueKind.Object =>
            from field in json.EnumerateObject()
            from found in Beneath(field.Value, TypeOf(field.Name, contract), contract)
            select ($".{field.Name}{found.Path}", found.Number),
        _ => [],
    };

    private static IEnumerable<(string Path, string Number)> Beneath(JsonElement json, Type? type, JsonTypeInfo owner) =>
        type is null ? [] : In(json, owner.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type));

    /// <returns>Null: a read skips the field, or leaves it to a converter.</returns>
    private static Type? TypeOf(string name, JsonTypeInfo owner)
    {
        if (owner.Kind != JsonTypeInfoKind.Object) return owner.ElementType;
        var derived = owner.PolymorphismOptions?.DerivedTypes.Select(type => owner.Options.GetTypeInfo(type.DerivedType)) ?? [];
        var types =
            from contract in derived.Prepend(owner)
            from member in contract.Properties
            where member.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && member.CustomConverter is null
            where member.Set is not null || member.AssociatedParameter is not null || DocumentContracts.IsPopulated(member, contract)
            select member.PropertyType;
        // Derived types may give one name several types.
        return types.Distinct().ToArray() is [var only] ? only : null;
    }

    // Other programs print a binary number with its fewest digits, or with as many as any such number needs.
    private static bool IsRounded(JsonElement number, Type type)
    {
        if (type == typeof(double)) return !IsPrinted(number, number.GetDouble(), "R", "G17");
        if (type != typeof(float)) return false;
        var single = number.GetSingle();
        return !IsPrinted(number, single, "R", "G9") && !IsPrinted(number, (double)single, "R", "G17");
    }

    private static bool IsPrinted<T>(JsonElement number, T value, params string[] formats)
        where T : INumberBase<T> =>
        T.IsFinite(value) && Array.Exists(formats, format =>
            JsonElement.DeepEquals(number, JsonElement.Parse(value.ToString(format, CultureInfo.InvariantCulture))));
}
