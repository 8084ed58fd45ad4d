using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace Dynamo.Cli.Bulk;

/// <summary>A row of a CSV file. A quoted cell may make it span several lines.</summary>
/// <param name="HasBadQuote">See <see cref="QuoteUse.Bad"/>. Such a row has no cells.</param>
/// <param name="HasInnerQuote">See <see cref="QuoteUse.Inner"/>.</param>
internal sealed record CsvRow(long Line, long LastLine, string Text, string[] Cells, bool HasBadQuote, bool HasInnerQuote)
{
    public const string NoQuotesAdvice = "if the file uses no quoting, pass --no-quotes";

    public bool IsEmpty => !HasBadQuote && Array.TrueForAll(Cells, string.IsNullOrWhiteSpace);

    /// <summary>Whether the row has a cell for each of that many columns, and only blank ones beyond them.</summary>
    public bool Fills(int columns) => Cells.Length >= columns && Cells.Skip(columns).All(string.IsNullOrWhiteSpace);

    public static IEnumerable<CsvRow> Read(TextReader reader, string delimiter, bool trims, bool hasQuoting)
    {
        // A bad row has left a quote open, so a later row with a quote may be the rest of its cell.
        var isQuoteOpen = false;
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = delimiter,
            Mode = hasQuoting ? CsvMode.RFC4180 : CsvMode.NoEscape,
            TrimOptions = trims ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = delimiter == " " ? [] : [' '],
            IgnoreBlankLines = false,
            BadDataFound = null,
        };
        using var parser = new CsvParser(reader, configuration, leaveOpen: true);
        for (var line = 1L; parser.Read(); line = parser.RawRow + 1)
        {
            var text = parser.RawRecord;
            var quotes = hasQuoting ? CsvQuotes.In(text, delimiter, trims && delimiter != " ") : QuoteUse.Regular;
            var isBad = quotes == QuoteUse.Bad || (isQuoteOpen && quotes == QuoteUse.Inner);
            if (isBad && int.IsOddInteger(text.AsSpan().Count('"'))) isQuoteOpen = !isQuoteOpen;
            // To build the cells, the parser copies the whole row for each one with a misplaced quote.
            var cells = isBad ? [] : parser.Record ?? [];
            yield return new CsvRow(line, parser.RawRow, text, cells, isBad, quotes == QuoteUse.Inner);
        }
    }
}
