using System.Globalization;

namespace Dynamo.Client.Syntax;

/// <summary>
/// Rounds a binary floating-point number as the cast to decimal did up to .NET 10. Stored sort keys have those digits, so
/// each step must stay as it is, although scaling in a double does not always give the nearest digits.
/// </summary>
internal static class FloatDigits
{
    public const int OfDouble = 15, OfSingle = 7;
    private const int MaxPlaces = 28;

    // log10(2), multiplied by 2^16.
    private const int Log10Of2 = 19728;

    private static readonly double[] PowersOfTen =
        [.. Enumerable.Range(0, MaxPlaces + 1).Select(power => double.Parse($"1E{power}", CultureInfo.InvariantCulture))];

    /// <returns>The number in scientific notation; null: it is NaN, or beyond the range of a decimal.</returns>
    public static string? Round(double number, int digits)
    {
        var size = Math.Abs(number);
        if (double.IsNaN(size) || size >= Math.ScaleB(1, 96)) return null;
        if (size < Math.ScaleB(1, -95)) return "0";
        var binaryExponent = Math.ILogB(size) + 1;
        var places = Math.Min(digits - 1 - ((binaryExponent * Log10Of2) >> 16), MaxPlaces);
        if (places == -1 && size < PowersOfTen[digits]) places = 0;
        var scaled = places >= 0 ? size * PowersOfTen[places] : size / PowersOfTen[-places];
        if (scaled < PowersOfTen[digits - 1] && places < MaxPlaces)
        {
            scaled *= 10;
            places++;
        }
        var rounded = (long)Math.Round(scaled, MidpointRounding.ToEven) * Math.Sign(number);
        return FormattableString.Invariant($"{rounded}E{-places}");
    }
}
