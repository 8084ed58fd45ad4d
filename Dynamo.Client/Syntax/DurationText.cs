using System.Globalization;

namespace Dynamo.Client.Syntax;

internal static class DurationText
{
    private static readonly (long Ms, string Name)[] Units =
        [(86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms")];

    /// <summary>The exact duration, in the largest unit that divides it.</summary>
    public static string Of(long ms)
    {
        var unit = Array.Find(Units, unit => ms % unit.Ms == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{ms / unit.Ms}{unit.Name}");
    }

    /// <returns>Null unless the text is a number with the unit ms, s, m, h or d.</returns>
    public static double? Milliseconds(string text)
    {
        var digits = text.TrimEnd('m', 's', 'h', 'd');
        double? unit = text[digits.Length..] switch
        {
            "ms" => 1,
            "s" => 1000,
            "m" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => null,
        };
        return double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number) ? number * unit : null;
    }
}
