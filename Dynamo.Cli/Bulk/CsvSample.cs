namespace Dynamo.Cli.Bulk;

/// <summary>The first rows of a CSV file, which must reveal the delimiter if the file has no header.</summary>
/// <param name="IsCut">The file may go on after the text, so its last row may be incomplete.</param>
/// <param name="HasQuoting">See <see cref="FileLayout.HasQuoting"/>.</param>
internal sealed record CsvSample(string Text, bool IsCut, bool HasQuoting, char? Escape)
{
    public const int MaxBytes = 256 << 10;
    public const int MaxRows = 20;
    public static readonly string[] Delimiters = [",", ";", "\t", "|"];

    /// <summary>
    /// Leaves out the rows with a quote inside an unquoted cell. A wrong delimiter gives such rows, as a comma does
    /// for <c>1;"a,b"</c>, so they are evidence only where no other rows decide.
    /// </summary>
    public bool IsStrict { get; init; }

    /// <summary>The complete rows that are neither empty nor badly quoted.</summary>
    public CsvRow[] Rows(string delimiter) => [.. CompleteRows(delimiter).Take(MaxRows).Where(IsEvidence)];

    /// <summary>All rows, of which the last may be incomplete.</summary>
    public IEnumerable<CsvRow> Read(string delimiter) =>
        CsvRow.Read(new StringReader(Text), delimiter, trims: true, HasQuoting, Escape);

    /// <summary>Whether the row can reveal the delimiter or the header.</summary>
    public bool IsEvidence(CsvRow row) => !row.HasBadQuote && !(IsStrict && row.HasInnerQuote);

    /// <exception cref="InvalidDataException">The rows leave the delimiter in doubt.</exception>
    public string DelimiterFor(int columns)
    {
        var strict = this with { IsStrict = true };
        var fits = Delimiters.SelectMany(strict.Rows).Any(row => row.Fills(columns));
        return (fits ? strict : this).ChooseDelimiter(columns);
    }

    private string ChooseDelimiter(int columns)
    {
        if (IsCut && Array.Exists(Delimiters, delimiter => !CompleteRows(delimiter).Any()))
        {
            throw new InvalidDataException(
                $"the first record exceeds {MaxBytes >> 10} KiB, so name the delimiter with --delimiter");
        }
        var chosen = columns == 1 ? Delimiters[0] : BestFit(columns);
        foreach (var other in Delimiters.Where(delimiter => delimiter != chosen))
        {
            var rows = Rows(other);
            if (rows.DistinctBy(row => row.Cells.Length).ToArray() is not [var first]) continue;
            if (first.Cells.Length <= columns || Array.TrueForAll(rows, row => row.Fills(columns))) continue;
            throw new InvalidDataException($"{NameOf(other)} gives {first.Cells.Length} columns, but --columns has "
                + $"{columns}: name them all, or choose another delimiter with --delimiter");
        }
        return chosen;
    }

    // The delimiter that splits the most rows into that many cells, or else the one that splits the most rows at all.
    private string BestFit(int columns)
    {
        var ranked = (
            from delimiter in Delimiters
            let split = Array.FindAll(Rows(delimiter), row => row.Cells.Length > 1)
            let fits = split.Count(row => row.Fills(columns))
            orderby fits descending, split.Length descending
            select (Delimiter: delimiter, Fits: fits)).ToArray();
        if (ranked is [{ Fits: > 0 } best, var next, ..] && best.Fits == next.Fits)
        {
            throw new InvalidDataException($"both {NameOf(best.Delimiter)} and {NameOf(next.Delimiter)} "
                + $"give {columns} columns: choose with --delimiter");
        }
        return ranked[0].Delimiter;
    }

    private IEnumerable<CsvRow> CompleteRows(string delimiter) =>
        Read(delimiter).SkipLast(IsCut ? 1 : 0).Where(row => !row.IsEmpty);

    private static string NameOf(string delimiter) => delimiter == "\t" ? "tab" : $"'{delimiter}'";
}
