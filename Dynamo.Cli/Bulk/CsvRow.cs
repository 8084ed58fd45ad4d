using CsvHelper;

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
        var trimsSpaces = trims && delimiter != " ";
        var standIn = new AsciiDelimiter(reader, delimiter[0]);
        var options = new CsvReaderOptions
        {
            Separator = standIn.Delimiter,
            Mode = hasQuoting ? CsvMode.Rfc4180 : CsvMode.NoEscape,
            HasHeader = false,
            DetectSeparatorHint = false,
            TrimWhitespace = trimsSpaces,
            WhitespaceCharacters = " ",
            SkipEmptyLines = false,
            TrackLineNumbers = true,
        };
        using var parser = CsvReader.Create(standIn, options, leaveOpen: true);
        while (parser.Read())
        {
            var text = standIn.Restore(parser.Current.ToString());
            var quotes = hasQuoting ? CsvQuotes.In(text, delimiter, trimsSpaces) : QuoteUse.Regular;
            var isBad = quotes == QuoteUse.Bad || (isQuoteOpen && quotes == QuoteUse.Inner);
            if (isBad && int.IsOddInteger(text.AsSpan().Count('"'))) isQuoteOpen = !isQuoteOpen;
            var cells = isBad ? [] : Array.ConvertAll(parser.Current.ToArray(), standIn.Restore);
            var lastLine = parser.LineNumber + LineEndsIn(text.AsSpan().TrimEnd("\r\n"));
            yield return new CsvRow(parser.LineNumber, lastLine, text, cells, isBad, quotes == QuoteUse.Inner);
        }
    }

    private static int LineEndsIn(ReadOnlySpan<char> text) => text.Count('\n') + text.Count('\r') - text.Count("\r\n");
}
