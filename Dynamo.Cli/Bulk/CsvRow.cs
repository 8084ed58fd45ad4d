using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace Dynamo.Cli.Bulk;

/// <summary>A row of a CSV file. A quoted cell may make it span several lines.</summary>
internal sealed record CsvRow(long Line, long LastLine, string Text, string[] Cells, bool HasBadQuote)
{
    public bool IsEmpty => !HasBadQuote && Array.TrueForAll(Cells, string.IsNullOrWhiteSpace);

    /// <summary>Whether the row has a cell for each of that many columns, and only blank ones beyond them.</summary>
    public bool Fills(int columns) => Cells.Length >= columns && Cells.Skip(columns).All(string.IsNullOrWhiteSpace);

    public static IEnumerable<CsvRow> Read(TextReader reader, string delimiter, bool trims)
    {
        var hasBadQuote = false;
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = delimiter,
            TrimOptions = trims ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = delimiter == " " ? [] : [' '],
            IgnoreBlankLines = false,
            BadDataFound = _ => hasBadQuote = true,
        };
        using var parser = new CsvParser(reader, configuration, leaveOpen: true);
        for (var line = 1L; parser.Read(); line = parser.RawRow + 1)
        {
            // The parser reports bad quotes while it builds the cells.
            var cells = parser.Record ?? [];
            yield return new CsvRow(line, parser.RawRow, parser.RawRecord, cells, hasBadQuote);
            hasBadQuote = false;
        }
    }
}
