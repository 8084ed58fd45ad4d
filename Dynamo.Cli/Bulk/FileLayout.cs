namespace Dynamo.Cli.Bulk;

/// <summary>How to interpret an import file.</summary>
/// <param name="Key">The columns or JSON paths of the key's parts; none for the export format.</param>
internal sealed record FileLayout(params string[] Key)
{
    public const string DefaultSeparator = ":";

    public string KeySeparator { get; init; } = DefaultSeparator;

    /// <summary>Several make a tuple. None: the keys are plain, or the file is an export.</summary>
    public SortField[] Sort { get; init; } = [];

    /// <summary>The column or JSON path of the value; null for the whole record as JSON.</summary>
    public string? Value { get; init; }

    /// <summary>The JSON path of the array that holds the records; null if they are at the top level.</summary>
    public string? Array { get; init; }

    /// <summary>Detected if null, as are <see cref="Delimiter"/> and <see cref="HeaderLine"/>.</summary>
    public string? Format { get; init; }

    public string? Delimiter { get; init; }

    public int? HeaderLine { get; init; }

    /// <summary>False: every quote in a CSV file is text, so no cell has a delimiter or a line end.</summary>
    public bool HasQuoting { get; init; } = true;

    /// <summary>In a CSV file, it makes a quote, a delimiter, a line end or itself text. Null: there is none.</summary>
    public char? Escape { get; init; }

    /// <summary>The names of the columns of a CSV file without a header. None: the file has a header.</summary>
    public string[] Columns { get; init; } = [];

    public bool IsExport => Key.Length == 0;

    public bool StoresWholeRecords => !IsExport && Value is null;

    /// <summary>The columns that a CSV file must have.</summary>
    public string[] NeededColumns => IsExport
        ? [Fields.Key, Fields.Value]
        : [.. Key, .. Sort.Select(sort => sort.Path).Append(Value).OfType<string>()];

    /// <returns>Null if <see cref="Columns"/> fits the other options.</returns>
    public string? WhyNotColumns()
    {
        if (Columns is []) return null;
        if (HeaderLine is not null) return "--columns is for a file without a header, so omit --header-line";
        if (Columns.Contains("")) return "--columns has an empty name: expected a list such as id,name,email";
        var twice = Columns.CountBy(name => name).FirstOrDefault(name => name.Value > 1).Key;
        return twice is null ? null : $"--columns has the name '{twice}' twice";
    }

    /// <param name="field">Looks up one part of the key in a record.</param>
    /// <exception cref="BadRecordException">Other parts could give the same key, as (a:b, c) and (a, b:c).</exception>
    public string JoinKey(Func<string, string> field)
    {
        var parts = Key.Select(field).ToArray();
        for (var i = 0; i < parts.Length - 1; i++)
        {
            if ((parts[i] + KeySeparator).IndexOf(KeySeparator, StringComparison.Ordinal) < parts[i].Length)
                throw new BadRecordException($"\"{Key[i]}\" contains '{KeySeparator}': choose another --key-separator");
        }
        return parts.All(string.IsNullOrEmpty) ? "" : string.Join(KeySeparator, parts);
    }
}
