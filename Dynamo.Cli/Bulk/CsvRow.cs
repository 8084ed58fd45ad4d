using CsvHelper;

namespace Dynamo.Cli.Bulk;

/// <summary>A row of a CSV file. A quoted cell may make it span several lines.</summary>
/// <param name="HasBadQuote">See <see cref="QuoteUse.Bad"/>. Such a row has no cells.</param>
/// <param name="HasInnerQuote">See <see cref="QuoteUse.Inner"/>.</param>
internal sealed record CsvRow(long Line, long LastLine, string Text, string[] Cells, bool HasBadQuote, bool HasInnerQuote)
{
    public const string NoQuotesAdvice = "if the file uses no quoting, pass --no-quotes";

    public const string EscapeAdvice = @"if a backslash escapes the quote, as in a file from cqlsh, pass --escape '\'";

    /// <summary>A backslash precedes a quote, and no escape was named.</summary>
    public bool MayHaveEscapes { get; private init; }

    /// <summary>So it does each quote of an unquoted cell. That is unlikely to be text, as JSON's quotes are.</summary>
    public bool HasEscapedCell => MayHaveEscapes && HasInnerQuote
        && Array.Exists(Cells, cell => cell.Contains('"') && cell.AsSpan().Count('"') == cell.AsSpan().Count("\\\""));

    public bool IsEmpty => !HasBadQuote && Array.TrueForAll(Cells, string.IsNullOrWhiteSpace);

    /// <summary>Whether the row has a cell for each of that many columns, and only blank ones beyond them.</summary>
    public bool Fills(int columns) => Cells.Length >= columns && Cells.Skip(columns).All(string.IsNullOrWhiteSpace);

    public static IEnumerable<CsvRow> Read(TextReader reader, string delimiter, bool trims, bool hasQuoting, char? escape)
    {
        // A bad row has left a quote open, so a later row with a quote may be the rest of its cell.
        var isQuoteOpen = false;
        var trimsSpaces = trims && delimiter != " ";
        var escaped = escape is { } sign ? new EscapedText(reader, sign, delimiter[0]) : null;
        var hiddenLines = 0L;
        var standIn = new AsciiDelimiter(escaped ?? reader, delimiter[0]);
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
            var cells = isBad ? [] : Array.ConvertAll(parser.Current.ToArray(), cell => Unhidden(standIn.Restore(cell)));
            var line = parser.LineNumber + hiddenLines;
            var ownHiddenLines = escaped is null ? 0 : LineEndsIn(escaped.Restore(text)) - LineEndsIn(text);
            var lastLine = line + LineEndsIn(text.AsSpan().TrimEnd("\r\n")) + ownHiddenLines;
            hiddenLines += ownHiddenLines;
            yield return new CsvRow(line, lastLine, text, cells, isBad, quotes == QuoteUse.Inner)
            {
                MayHaveEscapes = hasQuoting && escape is null && text.Contains("\\\"", StringComparison.Ordinal),
            };
        }

        string Unhidden(string text) => escaped?.Restore(text) ?? text;
    }

    private static int LineEndsIn(ReadOnlySpan<char> text) => text.Count('\n') + text.Count('\r') - text.Count("\r\n");
}
