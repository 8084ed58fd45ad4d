using System.Text.Json;
using System.Text.RegularExpressions;

namespace Dynamo.Cli.Bulk;

/// <summary>The header of a CSV file: the first row below any titles. It also reveals the delimiter.</summary>
/// <param name="Line">The records follow this line. 0: they start the file, and --columns has the names.</param>
/// <param name="Names">Trimmed, without the empty ones at the end.</param>
/// <param name="IsPadded">A space follows each delimiter, so spaces around cells are layout and not data.</param>
internal sealed partial record CsvHeader(long Line, string Delimiter, string[] Names, bool IsPadded)
{
    private const string NoHeaderAdvice = "if the file has no header, name its columns with --columns";

    /// <summary>The names come from --columns, and not from the file.</summary>
    private bool IsGiven { get; init; }

    /// <summary>With --columns, the line of the first record.</summary>
    private long? FirstLine { get; init; }

    /// <summary>With --columns, the first record looks like a title.</summary>
    private bool HasTitle { get; init; }

    /// <summary>An unquoted name contains a quote.</summary>
    private bool HasInnerQuote { get; init; }

    /// <exception cref="InvalidDataException">There is no usable header.</exception>
    public static CsvHeader Find(CsvSample sample, FileLayout layout)
    {
        if (layout.Columns is not []) return OfColumns(sample, layout);
        try
        {
            return Choose(sample with { IsStrict = true }, layout);
        }
        catch (InvalidDataException)
        {
            return Choose(sample, layout);
        }
    }

    private static CsvHeader Choose(CsvSample sample, FileLayout layout)
    {
        var delimiters = layout.Delimiter is { } given ? [given] : CsvSample.Delimiters;
        var all = delimiters.SelectMany(delimiter => Candidates(sample, delimiter, layout.HeaderLine)).ToArray();
        // If one delimiter finds quoted cells in a line, the quotes that another finds inside its cells are not text.
        var wellQuoted = all.Where(row => !row.HasInnerQuote && row.Names.Length > 1).Select(row => row.Line).ToHashSet();
        var rows = all.Where(row => !row.HasInnerQuote || !wellQuoted.Contains(row.Line))
            .OrderBy(row => row.Line).ThenByDescending(row => row.Names.Length).ToArray();
        if (rows.Length == 0) throw new InvalidDataException($"there is no header row{OpenQuoteAdvice()}");
        var needed = layout.NeededColumns;
        // A title may consist of the key column's name.
        var match = rows.Where(row => needed.All(row.Has)).MinBy(row => row.Names.Length == 1);
        var header = match is null ? rows.MaxBy(row => row.Names.Length)! : HeaderAbove(match, rows) ?? match;
        if (header.WhyUnusable(needed, layout.IsExport) is { } cause)
        {
            var advice = match?.Line > header.Line ? $" (if that is a title, pass --header-line {match.Line})" : "";
            if (!needed.Any(header.Has)) advice += $"; {NoHeaderAdvice}{OpenQuoteAdvice()}";
            throw new InvalidDataException($"{cause}; line {header.Line} has: {Fields.List(header.Names)}{advice}");
        }
        if (header.Names.CountBy(name => name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
        {
            throw new InvalidDataException(
                $"the header on line {header.Line} has the column '{twice}' twice; {NoHeaderAdvice}");
        }
        return header;

        string OpenQuoteAdvice()
        {
            var isOpen = delimiters.All(delimiter => sample.Read(delimiter).FirstOrDefault() is { HasBadQuote: true });
            return isOpen ? $"; a quote in line 1 is misplaced or not closed: {CsvRow.NoQuotesAdvice}" : "";
        }
    }

    /// <summary>A warning if the first record may be a title; otherwise null.</summary>
    public string? Warning => HasTitle ? $"line {FirstLine} looks like a title, but --columns makes it a record" : null;

    /// <summary>Says why the header may be a record, which the import would drop; null if it does not look like one.</summary>
    public string? WhyLikeData(FileLayout layout)
    {
        if (IsGiven || layout.HeaderLine is not null) return null;
        // Numbers and dates are usual names of other columns than the key, as in country,2029,2030.
        var keyNames = layout.Key.Select(key => Names[IndexOf(key)]);
        var value = keyNames.FirstOrDefault(NumberOrTime.IsMatch) ?? Array.Find(Names, EmailOrUuid.IsMatch);
        if (value is null) return null;
        return $"line {Line} would be the header and not be imported, but '{value}' looks like data: "
            + $"{NoHeaderAdvice}, or else confirm it with --header-line {Line}";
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
        if (WhyNotRecord(row) is not { } error) return row.Cells;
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

    private string? WhyNotRecord(CsvRow row)
    {
        if (row.MayHaveEscapes && (row.HasBadQuote || row.HasEscapedCell || !row.Fills(Names.Length)))
            return $"a quote is in doubt: {CsvRow.EscapeAdvice}; {CsvRow.NoQuotesAdvice}";
        if (row.HasBadQuote)
        {
            return "a quote is misplaced or not closed: quote the whole cell, and double its quotes; "
                + CsvRow.NoQuotesAdvice;
        }
        if (!row.Fills(Names.Length))
        {
            var source = IsGiven ? "--columns" : "the header";
            return $"expected {Names.Length} cells as in {source} (got {row.Cells.Length})";
        }
        // A list of words may well contain the name of its only column.
        if (IsGiven && Names.Length == 1 && row.Line != FirstLine) return null;
        var comparison = IsGiven ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        if (!Names.Zip(row.Cells).All(column => column.First.Equals(Trim(column.Second), comparison))) return null;
        return IsGiven ? "this is a header, so omit --columns" : "this repeats the header";
    }

    private static CsvHeader OfColumns(CsvSample sample, FileLayout layout)
    {
        // Excel may name the delimiter in a line of its own.
        var named = DelimiterLine.Match(sample.Text).Groups["delimiter"];
        var count = layout.Columns.Length;
        var delimiter = layout.Delimiter ?? (named.Success ? named.Value : sample.DelimiterFor(count));
        var line = named.Success ? 1 : 0;
        var rows = Array.FindAll(sample.Rows(delimiter), row => row.Line > line);
        var first = Array.Find(rows, row => row.Fills(count));
        if (first is null && rows is [var misfit, ..])
        {
            throw new InvalidDataException($"the cells of line {misfit.Line} do not match --columns: "
                + $"expected {count} (got {misfit.Cells.Length})");
        }
        var isPadded = first is not null && HasPadding(first, delimiter);
        var header = new CsvHeader(line, delimiter, layout.Columns, isPadded)
        {
            IsGiven = true,
            FirstLine = rows.FirstOrDefault()?.Line,
            // A spreadsheet fills the row of a title with empty cells.
            HasTitle = count > 1 && rows is [var top, var next, ..]
                && top.Fills(count) && top.Fills(1) && !next.Fills(1),
        };
        if (header.WhyUnusable(layout.NeededColumns, layout.IsExport) is not { } cause) return header;
        throw new InvalidDataException($"{cause}; --columns has: {Fields.List(header.Names)}");
    }

    private static bool HasPadding(CsvRow row, string delimiter) =>
        row.Cells.Length > 1 && row.Text.Split(delimiter).Skip(1).All(cell => cell.StartsWith(' '));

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

    private static IEnumerable<CsvHeader> Candidates(CsvSample sample, string delimiter, int? line) =>
        from row in sample.Read(delimiter)
            .Where(row => !row.IsEmpty && (line is null || row.Line == line)).Take(CsvSample.MaxRows)
        where sample.IsEvidence(row)
        let names = row.Cells.Select(Trim).Reverse().SkipWhile(string.IsNullOrEmpty).Reverse()
            .Select((name, i) => name.Length > 0 ? name : Unnamed(i))
        select new CsvHeader(row.Line, delimiter, [.. names], HasPadding(row, delimiter))
        {
            HasInnerQuote = row.HasInnerQuote,
        };

    private static string Trim(string name) => name.TrimStart('\uFEFF').Trim();

    private static string Unnamed(int index) => $"(column {index + 1})";

    [GeneratedRegex(@"\A[-+]?[0-9][-+0-9.,:/ TZ]*\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NumberOrTime { get; }

    [GeneratedRegex(
        @"\A([^@\s]+@[^@\s.]+\.[^@\s]+|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\z",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EmailOrUuid { get; }

    [GeneratedRegex(@"\Asep=(?<delimiter>[^""\r\n])[\r\n]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex DelimiterLine { get; }
}
