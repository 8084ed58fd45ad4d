using System.Text.RegularExpressions;

namespace Dynamo.Cli.Options;

/// <summary>
/// Checks a .NET custom time format. The parser accepts almost any, and so misreads the spellings of spreadsheets, SQL
/// and Java: it takes the mm of dd.mm.yy for minutes, and 12:30 under hh:mm for half past midnight.
/// </summary>
internal static partial class CustomTimeFormat
{
    private static readonly Dictionary<string, string> ForeignTokens = (
        "%Y=yyyy %y=yy %m=MM %-m=M %b=MMM %B=MMMM %d=dd %-d=d %e=d %a=ddd %A=dddd %H=HH %-H=H %I=hh %-I=h %M=mm %S=ss "
        + "%f=FFFFFFF %p=tt %z=K %F=yyyy-MM-dd %T=HH:mm:ss YYYY=yyyy YY=yy MONTH=MMMM MON=MMM EEE=ddd EEEE=dddd "
        + "HH24=HH HH12=hh MI=mm AM/PM=tt XXX=K")
        .Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

    private enum Field { Year, Month, Day, Hour, Minute, Second, Fraction }

    /// <returns>What is wrong, as the end of a sentence about the format; null: nothing.</returns>
    public static string? FaultOf(string format)
    {
        var respelled = Respell(format);
        var tokens = TokensOf(respelled);
        if (tokens.Any(token => token is "'" or "\"" or "\\")) return "has an unclosed quote or ends with a backslash";
        var fields = tokens.Select(FieldOf).OfType<Field>().ToHashSet();
        // Without a year, the sort keys would depend on the day of the import.
        if (!fields.Contains(Field.Year) || tokens.Any(token => token[0] == '%'))
            return "is not dmy, mdy, unix-s, unix-ms, unix-us, unix-ns or a format such as yyyy-MM-dd";
        for (var field = Field.Month; field < fields.Max(); field++)
        {
            if (!fields.Contains(field))
                return $"lacks the {$"{field}".ToLowerInvariant()}: the fields are spelled yyyy-MM-dd HH:mm:ss.fff";
        }
        return respelled == format ? null
            : $"would be misread: write '{respelled}' (MM is the month, mm the minute, HH the hour from 0 to 23)";
    }

    private static string Respell(string format)
    {
        var tokens = TokensOf(Token().Replace(format, token => ForeignTokens.GetValueOrDefault(
            token.Groups["word"].Success ? token.Value.ToUpperInvariant() : token.Value, token.Value)));
        // A letter that is no field of .NET may be literal text, so it is replaced only where its field is missing.
        if (!Has(Field.Day)) Replace('d', i => tokens[i] is "D" or "DD");
        if (tokens.Count(token => token[0] is 'm' or 'M') > 1)
            Replace('m', i => tokens[i] is "M" or "MM" && FieldBefore(i) == Field.Hour);
        if (!Has(Field.Month)) Replace('M', i => tokens[i][0] == 'm' && FieldBefore(i) != Field.Hour);
        Replace('s', i => tokens[i] == "SS" && FieldBefore(i) == Field.Minute);
        Replace('f', i => tokens[i][0] is 's' or 'S' && FieldBefore(i) == Field.Second && tokens[i - 1] is "." or ",");
        if (format.Contains("AM/PM", StringComparison.OrdinalIgnoreCase)) Replace('h', i => tokens[i][0] == 'H');
        if (tokens.Any(token => token[0] == 'h') && !tokens.Any(token => token[0] == 't'))
        {
            if (Array.FindLastIndex(tokens, token => token is "a" or "A") is >= 0 and var amPm) tokens[amPm] = "tt";
            else Replace('H', i => tokens[i][0] == 'h');
        }
        return string.Concat(tokens);

        bool Has(Field field) => tokens.Any(token => FieldOf(token) == field);

        Field? FieldBefore(int index) => tokens.Take(index).Select(FieldOf).LastOrDefault(field => field is not null);

        void Replace(char letter, Func<int, bool> isMeant)
        {
            foreach (var i in Enumerable.Range(0, tokens.Length).Where(isMeant)) tokens[i] = new(letter, tokens[i].Length);
        }
    }

    private static Field? FieldOf(string token) => token switch
    {
        ['y', 'y', ..] => Field.Year,
        ['M', ..] => Field.Month,
        "d" or "dd" => Field.Day,
        ['H' or 'h', ..] => Field.Hour,
        ['m', ..] => Field.Minute,
        ['s', ..] => Field.Second,
        ['f' or 'F', ..] => Field.Fraction,
        _ => null,
    };

    private static string[] TokensOf(string format) => [.. Token().Matches(format).Select(token => token.Value)];

    // Quoted or escaped text, a strftime field, a word of another notation, a run of one letter, or one character.
    [GeneratedRegex(
        """'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|\\.|%-?[A-Za-z]|GMT|(?<word>(?i)AM/PM|HH24|HH12|MONTH|MON|MI)"""
        + @"|(?<letter>[A-Za-z])\k<letter>*|.",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex Token();
}
