using System.Text.Json;

namespace Dynamo.Cli.Bulk;

/// <summary>The header of a CSV file: the first row below any titles. It also reveals the delimiter.</summary>
/// <param name="Names">Trimmed, without the empty ones at the end.</param>
/// <param name="IsPadded">A space follows each delimiter, so spaces around cells are layout and not data.</param>
internal sealed record CsvHeader(long Line, string Delimiter, string[] Names, bool IsPadded)
{
    public const int SearchBytes = 256 << 10;
    private const int SearchRows = 20;

    /// <param name="head">The start of the file.</param>
    /// <exception cref="InvalidDataException">There is no usable header.</exception>
    public static CsvHeader Find(string head, FileLayout layout)
    {
        string[] delimiters = layout.Delimiter is { } given ? [given] : [",", ";", "\t", "|"];
        var rows = delimiters.SelectMany(delimiter => Candidates(head, delimiter, layout.HeaderLine))
            .OrderBy(row => row.Line).ThenByDescending(row => row.Names.Length).ToArray();
        if (rows.Length == 0) throw new InvalidDataException("there is no header row");
        string[] needed = layout.IsExport ? [Fields.Key, Fields.Value]
            : [.. layout.Key, .. layout.Sort.Select(sort => sort.Path).Append(layout.Value).OfType<string>()];
        // A title may consist of the key column's name.
        var match = rows.Where(row => needed.All(row.Has)).MinBy(row => row.Names.Length == 1);
        var header = match is null ? rows.MaxBy(row => row.Names.Length)! : HeaderAbove(match, rows) ?? match;
        if (header.WhyUnusable(needed, layout.IsExport) is { } cause)
        {
            var advice = match?.Line > header.Line ? $" (if that is a title, pass --header-line {match.Line})" : "";
            throw new InvalidDataException($"{cause}; line {header.Line} has: {Fields.List(header.Names)}{advice}");
        }
        if (header.Names.CountBy(name => name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw new InvalidDataException($"the header on line {header.Line} has the column '{twice}' twice");
        return header;
    }

    /// <summary>Whether it has all columns of an export, with or without items.</summary>
    public bool IsCompleteExport() => Fields.PlainColumns.All(Has) || Fields.ItemColumns.All(Has);

    /// <summary>In a complete export without items, a column named sort is a further column like any other.</summary>
    public bool HasSortColumn() => Has(Fields.Sort) && (!Fields.PlainColumns.All(Has) || Has(Fields.OtherSiblings));

    public bool Has(string name) => IndexOf(name) >= 0;

    /// <summary>Finds a column, ignoring case unless one matches exactly; -1 if there is none.</summary>
    public int IndexOf(string name) => Array.IndexOf(Names, name) is >= 0 and var exact
        ? exact
        : Array.FindIndex(Names, other => other.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <exception cref="BadRecordException">The row does not fit the header.</exception>
    public string[] CellsOf(CsvRow row)
    {
        var cells = row.Cells;
        var error = row.HasBadQuote ? "a quote is misplaced or not closed: quote the whole cell, and double its quotes"
            : cells.Length < Names.Length || !cells.Skip(Names.Length).All(string.IsNullOrWhiteSpace)
                ? $"expected {Names.Length} cells as in the header (got {cells.Length})"
            : Names.Zip(cells).All(column => column.First == Trim(column.Second)) ? "this repeats the header"
            : null;
        if (error is null) return cells;
        throw new BadRecordException(row.LastLine > row.Line ? $"{error}; skipped to line {row.LastLine}" : error);
    }

    /// <summary>Writes a row as an object of strings. Guessing types would turn 007 into 7.</summary>
    public void WriteObject(Utf8JsonWriter json, string[] cells)
    {
        json.WriteStartObject();
        for (var i = 0; i < Names.Length; i++)
            if (cells[i].Length > 0 || Names[i] != Unnamed(i)) json.WriteString(Names[i], cells[i]);
        json.WriteEndObject();
    }

    private string? WhyUnusable(string[] needed, bool isExport)
    {
        var missing = Array.Find(needed, name => !Has(name));
        if (!isExport) return missing is null ? null : $"there is no column '{missing}'";
        // Only a complete export may have further columns. In any other file they are data, which would be lost.
        var known = Math.Max(Fields.OfRecord.Count(Has), Has(Fields.Sort) ? Fields.ItemColumns.Count(Has) : 0);
        return missing is null && (IsCompleteExport() || known == Names.Length)
            ? null
            : "this is not an export, so name the key column with --key";
    }

    // A title has fewer cells than the header. So if a row fits under an earlier one, it is data, whatever its text.
    private static CsvHeader? HeaderAbove(CsvHeader row, CsvHeader[] candidates) => (
        from above in candidates
        join split in candidates on above.Delimiter equals split.Delimiter
        where above.Line < row.Line && split.Line == row.Line && split.Names.Length <= above.Names.Length
        where split.Delimiter == row.Delimiter || split.Names.Length > 1
        select above).FirstOrDefault();

    private static IEnumerable<CsvHeader> Candidates(string head, string delimiter, int? line) =>
        from row in CsvRow.Read(new StringReader(head), delimiter, trims: true)
            .Where(row => !row.IsEmpty && (line is null || row.Line == line)).Take(SearchRows)
        where !row.HasBadQuote
        let names = row.Cells.Select(Trim).Reverse().SkipWhile(string.IsNullOrEmpty).Reverse()
            .Select((name, i) => name.Length > 0 ? name : Unnamed(i))
        let isPadded = row.Cells.Length > 1 && row.Text.Split(delimiter).Skip(1).All(cell => cell.StartsWith(' '))
        select new CsvHeader(row.Line, delimiter, [.. names], isPadded);

    private static string Trim(string name) => name.TrimStart('\uFEFF').Trim();

    private static string Unnamed(int index) => $"(column {index + 1})";
}
