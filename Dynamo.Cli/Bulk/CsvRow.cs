using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace Dynamo.Cli.Bulk;

/// <summary>A row of a CSV file. A quoted cell may make it span several lines.</summary>
/// <param name="HasBadQuote">A cell opens a quote after white space or a BOM, or does not close it at its end.</param>
/// <param name="HasInnerQuote">An unquoted cell contains a quote, which is text.</param>
internal sealed record CsvRow(long Line, long LastLine, string Text, string[] Cells, bool HasBadQuote, bool HasInnerQuote)
{
    public const string NoQuotesAdvice = "if the file uses no quoting, pass --no-quotes";

    public bool IsEmpty => !HasBadQuote && Array.TrueForAll(Cells, string.IsNullOrWhiteSpace);

    /// <summary>Whether the row has a cell for each of that many columns, and only blank ones beyond them.</summary>
    public bool Fills(int columns) => Cells.Length >= columns && Cells.Skip(columns).All(string.IsNullOrWhiteSpace);

    public static IEnumerable<CsvRow> Read(TextReader reader, string delimiter, bool trims, bool hasQuoting)
    {
        var hasBadQuote = false;
        var hasInnerQuote = false;
        // A bad row has left a quote open, so a later row with a quote may be the rest of its cell.
        var isQuoteOpen = false;
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = delimiter,
            Mode = hasQuoting ? CsvMode.RFC4180 : CsvMode.NoEscape,
            TrimOptions = trims ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = delimiter == " " ? [] : [' '],
            IgnoreBlankLines = false,
            BadDataFound = cell =>
            {
                if (isQuoteOpen || OpensQuote(cell.Field)) hasBadQuote = true;
                else hasInnerQuote = true;
            },
        };
        using var parser = new CsvParser(reader, configuration, leaveOpen: true);
        for (var line = 1L; parser.Read(); line = parser.RawRow + 1)
        {
            // The parser reports bad quotes while it builds the cells.
            var cells = parser.Record ?? [];
            if (hasBadQuote && int.IsOddInteger(parser.RawRecord.AsSpan().Count('"'))) isQuoteOpen = !isQuoteOpen;
            yield return new CsvRow(line, parser.RawRow, parser.RawRecord, cells, hasBadQuote, hasInnerQuote);
            hasBadQuote = false;
            hasInnerQuote = false;
        }
    }

    // The writer of `1, "Smith, John"` meant a quoted cell. Read as text, it would split at its comma or line end.
    private static bool OpensQuote(string cell) => cell.FirstOrDefault(c => !char.IsWhiteSpace(c) && c != '\uFEFF') == '"';
}
