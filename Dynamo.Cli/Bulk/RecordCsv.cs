using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>The export format as CSV cells, in the order of <see cref="Fields.ItemColumns"/>.</summary>
internal static partial class RecordCsv
{
    private const string Binary = "base64:";

    private static readonly SearchValues<char> Unprintable =
        SearchValues.Create([.. Enumerable.Range(0, 256).Select(code => (char)code).Where(c => char.IsControl(c) && c != '\n')]);

    // What a spreadsheet may evaluate or convert (=1+1, 007, TRUE, SEPT2), and what looks like one of our escapes.
    [GeneratedRegex(
        @"^([^\p{L}{\[]|base64:|(true|false)\s*$|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[-/., ]*\d)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, -1)]
    private static partial Regex NeedsApostrophe { get; }

    public static string[] Write(KeyRecord record, bool hasSortColumn = false)
    {
        string[] sort = hasSortColumn ? [Escape(record.Key.Sort.GetValueOrDefault().Bytes.Span)] : [];
        var first = record.Values[0];
        var value = first.Data is { } data ? JsonValues.Serialize(j => DynamoJson.WriteValue(j, data)) : first.Bytes;
        var siblings = record.Values.Count > 1 ? JsonValues.Serialize(j => RecordJson.WriteSiblings(j, record)) : null;
        return
        [
            Escape(record.Key.Bucket), Escape(record.Key.Bytes.Span), .. sort, Escape(value.Span),
            Escape(first.Data?.TypeName), Escape(first.ContentType), Escape(first.ContentEncoding),
            Escape(RecordJson.FormatTime(first.Expires)), Escape(siblings.Span),
        ];
    }

    /// <param name="cell">Looks up a cell by its column's name.</param>
    public static KeyRecord Read(Func<string, string> cell, bool hasSortColumn)
    {
        var type = Text(Fields.Type)?.Trim().ToLowerInvariant();
        var first = new RecordValue(
            type is null ? Bytes(Fields.Value) : default,
            type is null ? null : ParseData(Text(Fields.Value) ?? "null", type),
            Text(Fields.ContentType),
            Text(Fields.ContentEncoding),
            RecordJson.ParseTime(Text(Fields.Expires)));
        var array = (hasSortColumn ? Text(Fields.OtherSiblings) : null) ?? Text(Fields.Siblings);
        var siblings = array is null ? [] : JsonValues.Parse(array, RecordJson.ReadSiblings);
        var key = new DynamoKey(Bytes(Fields.Key), Text(Fields.Bucket) ?? StorageKey.DefaultBucket);
        if (hasSortColumn && Bytes(Fields.Sort) is [_, ..] sort) key = key with { Sort = new DynamoSortKey(sort) };
        return new KeyRecord(key, [first, .. siblings]) { IsLinearizable = RecordJson.IsMarked(Text(Fields.Linearizable)) };

        string? Text(string column) => Bytes(column) is [_, ..] bytes ? Encoding.UTF8.GetString(bytes) : null;

        byte[] Bytes(string column) => Unescape(cell(column), column);
    }

    /// <summary>Whether an export could have written this cell as an escape: '007, but not 'tis.</summary>
    public static bool IsEscaped(string cell) => cell.StartsWith(Binary, StringComparison.Ordinal)
        || (cell.StartsWith('\'') && NeedsApostrophe.IsMatch(cell.AsSpan(1)));

    // A spreadsheet saves true as TRUE, which is not JSON.
    private static DynamoData ParseData(string text, string type) => type == "flag" && bool.TryParse(text, out var isOn)
        ? new FlagData(isOn)
        : JsonValues.Parse(text, json => json.Data(type));

    private static string Escape(string? text) => text is null ? "" : Escape(Encoding.UTF8.GetBytes(text));

    private static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetString(bytes);
        if (!Utf8.IsValid(bytes) || text.AsSpan().ContainsAny(Unprintable))
            return Binary + Convert.ToBase64String(bytes);
        return NeedsApostrophe.IsMatch(text) ? $"'{text}" : text;
    }

    private static byte[] Unescape(string cell, string column) => cell.StartsWith(Binary, StringComparison.Ordinal)
        ? JsonValues.Base64(cell[Binary.Length..], $"the {column}")
        : Encoding.UTF8.GetBytes(cell.StartsWith('\'') ? cell[1..] : cell);
}
