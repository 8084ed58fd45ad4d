using System.Text;
using System.Text.Json;
using Dynamo.Cli.Input;
using Dynamo.Client;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>How to interpret an import file.</summary>
/// <param name="Key">The field that holds the key; null for the export format.</param>
/// <param name="Value">The field that holds the value; null for the whole row as JSON.</param>
/// <param name="Format">Null: detect it.</param>
/// <param name="Delimiter">Null: detect it.</param>
internal sealed record FileLayout(
    string? Key = null, string? Value = null, string? Format = null, string? Delimiter = null);

/// <summary>A record of an import file, or the reason why it is invalid.</summary>
/// <param name="Line">Its first line, from 1.</param>
/// <param name="Length">Its characters in the file.</param>
internal readonly record struct Row(long Line, int Length, KeyRecord? Record, string? Error);

/// <summary>Streams the records of an import file.</summary>
internal sealed class RecordReader(TextInput input, FileLayout layout, Action<string> warn)
{
    private const string JsonType = "application/json";

    /// <exception cref="InvalidDataException">The rest of the file cannot be read.</exception>
    public IEnumerable<Row> Read()
    {
        // Look ahead no further than needed: a pipe may be slow.
        var start = input.Head(8).TrimStart() is [_, ..] text ? text : input.Head(4096).TrimStart();
        var format = layout.Format ?? (start is [] or ['{' or '[', ..] ? FileFormat.JsonLines : FileFormat.Csv);
        return format == FileFormat.Csv ? ReadCsv()
            : start is ['[', ..] ? throw NotLines("a JSON array", ".[]")
            : ReadJsonLines();
    }

    private static InvalidDataException NotLines(string what, string filter) =>
        new($"this is {what}, but one object per line is expected: convert it with jq -c '{filter}'");

    private static KeyRecord Plain(string key, ReadOnlyMemory<byte> value, bool isJson) =>
        new(new DynamoKey(key), [new RecordValue(value, ContentType: isJson ? JsonType : null)]);

    private static KeyRecord FromExport(JsonElement json, bool isFirst) => isFirst && json.Optional(Fields.Key) is null
        ? throw new InvalidDataException("this is not an export, so name the key field with --key")
        : RecordJson.Read(json);

    private IEnumerable<Row> ReadJsonLines()
    {
        var isFirst = true;
        Func<JsonElement, KeyRecord> read = layout.Key is null ? json => FromExport(json, isFirst) : FromJson;
        for (var line = 1L; input.ReadLine() is { } text; line++)
        {
            if (string.IsNullOrWhiteSpace(text)) continue;
            if (isFirst && text.Trim() == "{") throw NotLines("indented JSON", ".");
            yield return Parse(line, text, () => JsonValues.Parse(text, read));
            isFirst = false;
        }
    }

    private KeyRecord FromJson(JsonElement json)
    {
        var key = json.Required(layout.Key!);
        if (key.ValueKind is not (JsonValueKind.String or JsonValueKind.Number))
            throw new BadRecordException($"the key field \"{layout.Key}\" must be a string or a number");
        var value = layout.Value is null ? json : json.Required(layout.Value);
        var isJson = value.ValueKind != JsonValueKind.String;
        return Plain(key.ToString(), Encoding.UTF8.GetBytes(isJson ? value.GetRawText() : value.GetString()!), isJson);
    }

    private IEnumerable<Row> ReadCsv()
    {
        var head = input.Head(CsvHeader.SearchBytes);
        var header = CsvHeader.Find(head, layout);
        if (header.Names.Any(name => name.Contains(TextInput.Undecodable)))
            throw new InvalidDataException($"the header is {WrongEncoding()}");
        foreach (var row in CsvRow.Read(input.Reader, header.Delimiter, trims: header.IsPadded))
        {
            input.BeginRecord();
            if (row.IsEmpty || row.Line == header.Line) continue;
            if (row.Line < header.Line) warn($"line {row.Line}: skipped, as the header is on line {header.Line}");
            else yield return Parse(row.Line, row.Text, () => FromCsv(header, header.CellsOf(row)));
        }
    }

    private KeyRecord FromCsv(CsvHeader header, string[] cells)
    {
        if (layout.Key is null) return RecordCsv.Read(Cell);
        return layout.Value is null
            ? Plain(Cell(layout.Key), JsonValues.Serialize(json => header.WriteObject(json, cells)), isJson: true)
            : Plain(Cell(layout.Key), Encoding.UTF8.GetBytes(Cell(layout.Value)), isJson: false);

        string Cell(string column) => cells[header.IndexOf(column)];
    }

    private Row Parse(long line, string text, Func<KeyRecord> parse)
    {
        try
        {
            if (text.Contains(TextInput.Undecodable)) throw new BadRecordException(WrongEncoding());
            var record = parse();
            if (record.Key.Bytes.IsEmpty) throw new BadRecordException("the key is empty");
            if (StorageKey.WhyNotBucket(record.Key.Bucket) is { } reason) throw new BadRecordException(reason);
            return new Row(line, text.Length, record, null);
        }
        catch (BadRecordException e)
        {
            return new Row(line, text.Length, null, e.Message);
        }
    }

    private string WrongEncoding() =>
        $"not valid {input.Encoding.WebName}: name the file's encoding, such as --encoding windows-1252";
}
