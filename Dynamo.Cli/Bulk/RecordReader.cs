using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Cli.Input;
using Dynamo.Client;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>A record's first line or, in a JSON array or indented JSON, its ordinal. Both count from 1.</summary>
internal readonly record struct Place(long Number, bool IsLine = true)
{
    public override string ToString() => $"{(IsLine ? "line" : "record")} {Number}";
}

/// <summary>A record of an import file, or the reason why it is invalid.</summary>
/// <param name="Length">Its characters in the file.</param>
internal readonly record struct Row(Place Place, int Length, KeyRecord? Record, string? Error);

/// <summary>Streams the records of an import file.</summary>
internal sealed partial class RecordReader(TextInput input, FileLayout layout, Action<string> warn)
{
    private const string JsonType = "application/json";
    private const int MaxValueMiB = 8;
    private readonly SortFieldReader[] _sorts = [.. layout.Sort.Select(sort => new SortFieldReader(sort, warn))];
    private bool _hasWarnedOfEscapes;

    // The record that is being read.
    private Place _place = new(1);

    /// <exception cref="InvalidDataException">The rest of the file cannot be read.</exception>
    public IEnumerable<Row> Read()
    {
        try
        {
            return ReadInItsFormat();
        }
        catch (DecoderFallbackException)
        {
            throw InvalidText();
        }
    }

    private IEnumerable<Row> ReadInItsFormat()
    {
        // Workbooks, and UTF-16 without a byte order mark, may begin with bytes that are valid UTF-8.
        if (input.Head(8).Contains('\0')) throw InvalidText();
        // Look ahead no further than needed: a pipe may be slow.
        var start = input.Head(input.Head(8).Trim() is "" or "{" ? 4096 : 8).TrimStart();
        if (start.StartsWith("$ion_1_0", StringComparison.Ordinal))
            throw new InvalidDataException("this is Amazon Ion: export the table as DynamoDB JSON");
        var looksLikeJson = layout.Columns is [] && start is [] or ['{' or '[', ..];
        var format = layout.Format ?? (looksLikeJson ? FileFormat.JsonLines : FileFormat.Csv);
        // Twice the largest value leaves room for read-ahead and quoting.
        if (layout.StoresWholeRecords) input.MaxRecordMiB = 2 * MaxValueMiB * input.Encoding.GetByteCount("a");
        if (format == FileFormat.Csv)
        {
            if (layout.Array is not null) throw new InvalidDataException("--array applies to JSON, but this is CSV");
            var advice = layout.HasQuoting ? $"is a quote not closed? ({CsvRow.NoQuotesAdvice})" : "is a line end missing?";
            return Bounded(ReadCsv(), advice);
        }
        if (layout.Columns is not []) throw new InvalidDataException("--columns applies to CSV, but this is JSON");
        if (layout.Escape is not null) throw new InvalidDataException("--escape applies to CSV, but this is JSON");
        const string notClosed = "is a quote or bracket not closed?";
        if (layout.Array is not null && start is []) throw new InvalidDataException("the file is empty, so it has no array");
        if (layout.Array is { } path) return Bounded(ReadJson(new RecordsInField(path), allowsManyRoots: true), notClosed);
        if (start.StartsWith('[')) return Bounded(ReadJson(new RecordsAtDepth(1), allowsManyRoots: false), notClosed);
        var isIndented = start.Split('\r', '\n')[0].Trim() == "{";
        var rows = isIndented ? ReadJson(new RecordsAtDepth(0), allowsManyRoots: true) : ReadJson(Lines(), areLines: true);
        return Bounded(rows, "if it holds an array of records, name that field with --array");
    }

    /// <summary>Reports invalid text or a record that is too large to read, with its place and likely cause.</summary>
    private IEnumerable<Row> Bounded(IEnumerable<Row> rows, string advice)
    {
        using var reading = rows.GetEnumerator();
        while (MoveNext()) yield return reading.Current;

        bool MoveNext()
        {
            try
            {
                return reading.MoveNext();
            }
            catch (DecoderFallbackException)
            {
                throw InvalidText();
            }
            catch (InvalidDataException e) when (input.IsPastLimit)
            {
                throw new InvalidDataException($"{_place}: the record exceeds {input.MaxRecordMiB} MiB: {advice}", e);
            }
            // Parsing takes several times a record's size, so under a memory limit a shorter record can fail too.
            catch (OutOfMemoryException e)
            {
                throw new InvalidDataException($"{_place}: the record is too large for the available memory: {advice}", e);
            }
        }
    }

    private static KeyRecord Plain(DynamoKey key, ReadOnlyMemory<byte> value, bool isJson) =>
        new(key, [new RecordValue(value, ContentType: isJson ? JsonType : null)]);

    private static KeyRecord FromExport(JsonElement json, bool isFirst) => isFirst && json.Optional(Fields.Key) is null
        ? throw new InvalidDataException("this is not an export, so name the key field with --key")
        : RecordJson.Read(json);

    private IEnumerable<string> Lines()
    {
        while (input.ReadLine() is { } line) yield return line;
    }

    private IEnumerable<Row> ReadJson(IRecordFinder finder, bool allowsManyRoots) =>
        ReadJson(new JsonSequence(input, finder, allowsManyRoots).Read(), areLines: false);

    private IEnumerable<Row> ReadJson(IEnumerable<string> texts, bool areLines)
    {
        var isFirst = true;
        Func<JsonElement, KeyRecord> read = layout.IsExport ? json => FromExport(json, isFirst) : FromJson;
        _place = new Place(1, areLines);
        foreach (var text in texts)
        {
            if (!string.IsNullOrWhiteSpace(text))
            {
                var row = Parse(_place, text, () => JsonValues.Parse(text, read));
                yield return isFirst && row.Error is { } error ? row with { Error = error + ArrayAdvice(text) } : row;
                isFirst = false;
            }
            _place = _place with { Number = _place.Number + 1 };
        }
    }

    private string ArrayAdvice(string record) =>
        layout.Array is null && ArrayOfObjects().Match(record) is { Success: true } array
            ? $"; if the records are in the array \"{array.Groups["name"].Value}\", pass its path as --array" : "";

    // A key such as Item.id.S addresses a DynamoDB item as written, so the item keeps its type descriptors.
    private KeyRecord FromJson(JsonElement json) =>
        DynamoDbItem.Attributes(json) is { } attributes && !layout.Key[0].StartsWith("Item.", StringComparison.Ordinal)
            ? JsonValues.Parse(DynamoDbItem.ToPlainJson(attributes), plain => FromFields(plain, attributes))
            : FromFields(json, DynamoDbItem.Attributes(json));

    /// <param name="attributes">The typed attributes if the record is a DynamoDB item.</param>
    private DynamoKey KeyOf(JsonElement json, JsonElement? attributes)
    {
        var text = layout.JoinKey(path => JsonKey.Of(json, path));
        if (_sorts is []) return new DynamoKey(text);
        var key = layout.Key is [var only] && Descriptor(only) == "B"
            ? new DynamoKey(JsonValues.Base64(text, "the key")) : new DynamoKey(text);
        return key with { Sort = SortKeyOf(sort => sort.OfJson(json, Descriptor(sort.Path))) };

        string? Descriptor(string path) => attributes is { } typed ? DynamoDbItem.Descriptor(typed, path) : null;
    }

    private DynamoSortKey? SortKeyOf(Func<SortFieldReader, DynamoSortKey> part) => _sorts switch
    {
        [] => default(DynamoSortKey?),
        [var only] => part(only),
        _ => DynamoSortKey.FromParts(_sorts.Select(part)),
    };

    private KeyRecord FromFields(JsonElement json, JsonElement? attributes)
    {
        var key = KeyOf(json, attributes);
        var value = layout.Value is null ? json : FieldPath.Get(json, layout.Value);
        var isJson = value.ValueKind != JsonValueKind.String;
        return Plain(key, Encoding.UTF8.GetBytes(isJson ? value.GetRawText() : value.GetString()!), isJson);
    }

    private IEnumerable<Row> ReadCsv()
    {
        var sample = new CsvSample(
            input.Head(CsvSample.MaxBytes), IsCut: input.HasAtLeast(CsvSample.MaxBytes), layout.HasQuoting, layout.Escape);
        var header = CsvHeader.Find(sample, layout);
        if (header.WhyLikeData(layout) is { } doubt) throw new InvalidDataException(doubt);
        if (header.Warning is { } warning) warn(warning);
        var (isComplete, hasSortColumn) = (header.IsCompleteExport(), header.HasSortColumn());
        if (layout.IsExport && header.Has(Fields.Sort) && !hasSortColumn)
            warn($"the column 'sort' is ignored; if it holds sort keys, rename 'siblings' to '{Fields.OtherSiblings}'");
        foreach (var row in CsvRow.Read(input.Reader, header.Delimiter, trims: header.IsPadded, layout.HasQuoting, layout.Escape))
        {
            input.BeginRecord();
            if (!row.IsEmpty && row.Line < header.Line) warn($"line {row.Line}: skipped, as the header is on line {header.Line}");
            if (!row.IsEmpty && row.Line > header.Line)
                yield return Parse(new Place(row.Line), row.Text, () => FromCsv(header, row, isComplete, hasSortColumn));
            _place = new Place(row.LastLine + 1);
        }
    }

    private KeyRecord FromCsv(CsvHeader header, CsvRow row, bool isComplete, bool hasSortColumn)
    {
        var cells = header.CellsOf(row);
        if (layout.IsExport) return RecordCsv.Read(isComplete ? Cell : HandwrittenCell, hasSortColumn);
        var key = new DynamoKey(layout.JoinKey(Cell))
        {
            Sort = SortKeyOf(sort => sort.OfCell(Cell(sort.Path), mayGroupByPoints: header.Delimiter != ",")),
        };
        return layout.Value is null
            ? Plain(key, JsonValues.Serialize(json => header.WriteObject(json, cells)), isJson: true)
            : Plain(key, Encoding.UTF8.GetBytes(Cell(layout.Value)), isJson: false);

        string Cell(string column) => header.IndexOf(column) is >= 0 and var index ? cells[index] : "";

        // A file with only some of the export's columns may not be an export, so no cell changes without a notice.
        string HandwrittenCell(string column)
        {
            if (!RecordCsv.IsEscaped(Cell(column))) return $"'{Cell(column)}";
            if (!_hasWarnedOfEscapes)
                warn($"line {row.Line}: a leading ' or base64: is an escape; --key key --value value keeps it as text");
            _hasWarnedOfEscapes = true;
            return Cell(column);
        }
    }

    private Row Parse(Place place, string text, Func<KeyRecord> parse)
    {
        try
        {
            var record = parse();
            if (record.Key.Bytes.IsEmpty) throw new BadRecordException("the key is empty");
            if (record.Key.Sort is { Bytes.IsEmpty: true }) throw new BadRecordException("the sort key is empty");
            if (StorageKey.WhyNotBucket(record.Key.Bucket) is { } reason) throw new BadRecordException(reason);
            return new Row(place, text.Length, record, null);
        }
        catch (BadRecordException e)
        {
            return new Row(place, text.Length, null, e.Message);
        }
    }

    private InvalidDataException InvalidText()
    {
        var place = _place.Number > 1 ? $" somewhere from {_place} on" : "";
        return new($"the text is not valid {input.Encoding.WebName}{place}: save the file as CSV in UTF-8, or name its "
            + "encoding, such as --encoding windows-1252");
    }

    [GeneratedRegex(@"""(?<name>[^""\\]{1,64})""\s*:\s*\[\s*\{", RegexOptions.NonBacktracking)]
    private static partial Regex ArrayOfObjects();
}
