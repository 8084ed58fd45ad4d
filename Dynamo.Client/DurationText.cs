using System.Globalization;

namespace Dynamo.Client;

internal static class DurationText
{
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
