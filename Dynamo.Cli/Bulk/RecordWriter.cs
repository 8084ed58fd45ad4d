using System.Buffers;
using System.Text;
using System.Text.Json;
using CsvHelper;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

/// <summary>Writes records in the export format. Disposing it flushes, and leaves the stream open.</summary>
internal abstract class RecordWriter : IDisposable
{
    private const int BufferBytes = 64 << 10;

    /// <param name="hasSortColumn">CSV only: the file can hold items.</param>
    /// <param name="hasMarkColumn">CSV only: the file can mark records as linearizable.</param>
    public static RecordWriter Create(Stream output, string format, bool hasSortColumn = false, bool hasMarkColumn = false) =>
        format == FileFormat.Csv ? new Csv(output, hasSortColumn, hasMarkColumn) : new JsonLines(output);

    /// <returns>The approximate size of the record in bytes.</returns>
    public abstract long Write(KeyRecord record);

    public abstract void Dispose();

    private sealed class JsonLines(Stream output) : RecordWriter
    {
        private readonly ArrayBufferWriter<byte> _buffer = new();

        public override long Write(KeyRecord record)
        {
            using var json = new Utf8JsonWriter(_buffer, JsonLine.Options);
            RecordJson.Write(json, record);
            json.Flush();
            _buffer.Write("\n"u8);
            if (_buffer.WrittenCount >= BufferBytes) Flush();
            return json.BytesCommitted;
        }

        public override void Dispose() => Flush();

        private void Flush()
        {
            output.Write(_buffer.WrittenSpan);
            _buffer.ResetWrittenCount();
        }
    }

    private sealed class Csv : RecordWriter
    {
        private readonly CsvWriter _csv;
        private readonly bool _hasSortColumn;
        private readonly bool _hasMarkColumn;

        public Csv(Stream output, bool hasSortColumn, bool hasMarkColumn)
        {
            _hasSortColumn = hasSortColumn;
            _hasMarkColumn = hasMarkColumn;
            // With a BOM, which Excel needs to recognize UTF-8.
            var text = new StreamWriter(output, Encoding.UTF8, BufferBytes, leaveOpen: true);
            _csv = CsvWriter.Create(text);
            var columns = hasSortColumn ? Fields.ItemColumns : Fields.PlainColumns;
            WriteRow(hasMarkColumn ? [.. columns, Fields.Linearizable] : columns);
        }

        public override long Write(KeyRecord record)
        {
            if (record.Key.Sort is not null && !_hasSortColumn)
                throw new FailedException($"the item {record.Key} is newer than the header, which has no sort column: export again");
            if (record.IsLinearizable && !_hasMarkColumn)
                throw new FailedException($"bucket {record.Key.Bucket} has become linearizable since the header was written: export again");
            var cells = RecordCsv.Write(record, _hasSortColumn);
            return WriteRow(_hasMarkColumn ? [.. cells, record.IsLinearizable ? "true" : ""] : cells);
        }

        public override void Dispose() => _csv.Dispose();

        private long WriteRow(string[] cells)
        {
            // Spreadsheets may split at semicolons too.
            foreach (var cell in cells)
                _csv.WriteField(cell, cell.AsSpan().ContainsAny("; ") ? CsvQuoting.Always : CsvQuoting.WhenNeeded);
            _csv.EndRecord();
            return cells.Sum(cell => cell.Length);
        }
    }
}
