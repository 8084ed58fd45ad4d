namespace Dynamo.Cli.Bulk;

internal enum QuoteUse
{
    /// <summary>Quotes only enclose whole cells, and are doubled inside them.</summary>
    Regular,

    /// <summary>An unquoted cell contains a quote, which is text.</summary>
    Inner,

    /// <summary>A cell opens a quote after white space or a BOM, or does not close it at its end.</summary>
    Bad,
}

/// <summary>Judges the quotes of one row of a CSV file.</summary>
internal static class CsvQuotes
{
    /// <param name="trims">Spaces may surround a quoted cell.</param>
    public static QuoteUse In(ReadOnlySpan<char> row, string delimiter, bool trims)
    {
        var use = QuoteUse.Regular;
        var rest = row.TrimEnd("\r\n");
        while (true)
        {
            if (trims) rest = rest.TrimStart(' ');
            if (rest is ['"', ..])
            {
                if (!TrySkipQuoted(ref rest)) return QuoteUse.Bad;
                if (trims) rest = rest.TrimStart(' ');
                if (!rest.IsEmpty && !rest.StartsWith(delimiter)) return QuoteUse.Bad;
            }
            var end = rest.IndexOf(delimiter);
            var cell = end < 0 ? rest : rest[..end];
            // The writer of `1, "Smith, John"` meant a quoted cell. Read as text, it would split at its comma.
            if (cell.TrimStart().TrimStart('\uFEFF').TrimStart() is ['"', ..]) return QuoteUse.Bad;
            if (cell.Contains('"')) use = QuoteUse.Inner;
            if (end < 0) return use;
            rest = rest[(end + delimiter.Length)..];
        }
    }

    // A doubled quote reads as the end of one quoted part and the start of the next.
    private static bool TrySkipQuoted(ref ReadOnlySpan<char> text)
    {
        while (text is ['"', .. var inside])
        {
            var close = inside.IndexOf('"');
            if (close < 0) return false;
            text = inside[(close + 1)..];
        }
        return true;
    }
}
