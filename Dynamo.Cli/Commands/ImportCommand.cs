using System.CommandLine;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo import`.</summary>
internal sealed class ImportCommand
{
    private readonly Argument<string[]> _files = new("files")
    {
        Description = "Files, plain, gzip or Zstandard, or folders of them. '-' or none: standard input.",
    };

    private readonly Option<string[]> _key = new("--key")
    {
        Description = "The key's column or JSON path (user.id); repeatable. Omit it for files from 'dynamo export'.",
    };

    private readonly Option<string> _keySeparator = new("--key-separator")
    {
        Description = "Joins the parts of a repeated --key.",
        DefaultValueFactory = _ => FileLayout.DefaultSeparator,
    };

    private readonly ImportSortOptions _sort = new();

    private readonly Option<string?> _value =
        Text("--value", "With --key: the column or JSON path to store. Default: the whole row, as JSON.");

    private readonly Option<string?> _array =
        Text("--array", "The JSON path of an array that holds the records, such as users or data.items.");

    private readonly Option<string?> _bucket = Text("--bucket", "The bucket. Default: the exported one, or 'default'.");

    private readonly Option<string?> _delimiter =
        Text("--delimiter", "The CSV delimiter, or 'tab'. Comma, semicolon, tab and vertical bar are detected.");

    private readonly Option<bool> _noQuotes =
        CommandLine.Flag("--no-quotes", "The CSV file uses no quoting, so a quote at the start of a cell is text too.");

    private readonly Option<string?> _escape = Text(
        "--escape", @"The character that makes a quote, delimiter or line end in a CSV file text, such as '\' for cqlsh.");

    private readonly Option<int?> _headerLine =
        CommandLine.Number("--header-line", "The line of the CSV header. Default: detected.");

    private readonly Option<string?> _columns =
        Text("--columns", "Names the columns of a CSV file that has no header, such as id,name,email.");

    private readonly Option<string?> _encoding =
        Text("--encoding", "The encoding of a file without a byte order mark, such as windows-1252. Default: UTF-8.");

    private readonly Option<TimeSpan?> _ttl =
        CommandLine.Ttl("Time to live of values without an expiry. Default: the bucket's with --key, else never.");

    private readonly Option<int> _maxErrors = new("--max-errors")
    {
        Description = "Stop after this many failed records.",
        DefaultValueFactory = _ => 100,
    };

    private readonly Option<bool> _lastWins = CommandLine.Flag(
        "--last-wins", "Keys may repeat in the input. Default: the last record wins too, but the command exits with 2.");

    private readonly Option<int?> _w = CommandLine.Number("--w", "Write quorum.");
    private readonly BulkOptions _bulk = new();

    public static Command Create() => new ImportCommand().Build();

    private static Option<string?> Text(string name, string description) => new(name) { Description = description };

    private Command Build()
    {
        const string description = "Stores JSON or CSV, replacing existing values. See docs/use/import-export.md.";
        var command = new Command("import", description) { _files };
        Option[] options =
        [
            _key, _keySeparator, .. _sort.All, _value, _array, _bucket, _delimiter, _noQuotes, _escape, _headerLine,
            _columns, _encoding, _ttl, _maxErrors, _lastWins, _w,
        ];
        foreach (var option in options) command.Options.Add(option);
        _bulk.AddTo(command).SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string[] paths = parsed.GetValue(_files) is [_, ..] given ? given : ["-"];
        if (UsageError(parsed, paths) is { } error) throw new UsageException(error);
        // Checking a DynamoDB export reads all of it, which Ctrl-C must interrupt.
        var files = await Task.Run(() => paths.SelectMany(ImportFiles.Of).ToArray(), cancellation).WaitAsync(cancellation);
        var settings = _bulk.Settings(parsed) with
        {
            W = parsed.GetValue(_w),
            Ttl = parsed.GetValue(_ttl) ?? (Layout(parsed).IsExport ? TimeSpan.Zero : null),
        };
        var dynamo = await _bulk.ConnectAsync(parsed, cancellation);
        var importer = new Importer(
            (record, onResent) => new KeyReplacer(dynamo, settings.Notifying(onResent)).ReplaceAsync(record),
            _bulk.InFlight(parsed) ?? PageWriter.Window, parsed.GetValue(_maxErrors))
        {
            Clock = dynamo.Clock,
            Pages = (dynamo, new KeyReplacer(dynamo, settings.Owning(true)).OverwriteOf),
            RetryFor = _bulk.Timeout(parsed),
            Admit = new LinearizableCheck(dynamo, settings).RequireAsync,
        };
        try
        {
            // A file that is refused at its start must not leave the earlier ones imported.
            foreach (var path in files.Skip(1).Where(ImportFiles.CanBeReadTwice))
                await Task.Run(() => ReadAsync(parsed, path, CheckStartAsync), cancellation).WaitAsync(cancellation);
            // A blocked read of a pipe cannot be cancelled.
            foreach (var path in files)
            {
                await Task.Run(() => ImportAsync(parsed, path, importer, cancellation), cancellation)
                    .WaitAsync(cancellation);
            }
        }
        catch when (importer.Imported > 0)
        {
            PrintSummary(parsed, importer);
            throw;
        }
        PrintSummary(parsed, importer);
        if (importer.Repeated.Count > 0 && !parsed.GetValue(_lastWins))
        {
            throw new UsageException(
                "records with the same key have replaced each other: tell them apart with --sort or another --key, "
                + "or accept it with --last-wins");
        }
        return importer.Failed > 0 ? ExitCodes.BadUsage : ExitCodes.Done;
    }

    private FileLayout Layout(ParseResult parsed) => new(parsed.GetValue(_key) ?? [])
    {
        KeySeparator = parsed.GetValue(_keySeparator)!,
        Sort = _sort.Of(parsed),
        Value = parsed.GetValue(_value),
        Array = parsed.GetValue(_array),
        Delimiter = parsed.GetValue(_delimiter) switch { "tab" or @"\t" => "\t", var other => other },
        HasQuoting = !parsed.GetValue(_noQuotes),
        Escape = parsed.GetValue(_escape) is [var escape] ? escape : null,
        HeaderLine = parsed.GetValue(_headerLine),
        Columns = parsed.GetValue(_columns)?.Split(',', StringSplitOptions.TrimEntries) ?? [],
    };

    private string? UsageError(ParseResult parsed, string[] files)
    {
        if (files.Contains("-") && (Connections.AreKept || !Console.IsInputRedirected))
            return Connections.AreKept ? "in a shell, import needs a file" : "name a file to import, or pipe one in";
        if (parsed.GetValue(_keySeparator) is "") return "--key-separator must not be empty";
        if (parsed.GetValue(_array) is "") return "--array must not be empty";
        if (parsed.GetValue(_headerLine) is < 1 and var line) return $"--header-line must be at least 1 (got {line})";
        if (Layout(parsed).WhyNotColumns() is { } reason) return reason;
        if (parsed.GetValue(_value) is not null && Layout(parsed).IsExport) return "--value requires --key";
        if (Layout(parsed) is { Sort: not [], IsExport: true }) return "--sort requires --key";
        if (Layout(parsed).Delimiter is not (null or [not ('"' or '\r' or '\n')]))
            return "--delimiter must be tab or one character, and not a quote or line end";
        if (parsed.GetValue(_escape) is { } escape && !IsEscape(escape, Layout(parsed).Delimiter))
            return @"--escape must be one sign such as '\', and not a quote or a delimiter";
        if (parsed.GetValue(_maxErrors) is < 1 and var max) return $"--max-errors must be at least 1 (got {max})";
        return parsed.GetValue(_bucket) is { } bucket ? StorageKey.WhyNotBucket(bucket) : null;
    }

    private static bool IsEscape(string text, string? delimiter) =>
        text is [> ' ' and <= '~' and not '"' and var sign] && !char.IsAsciiLetterOrDigit(sign)
        && text != delimiter && !CsvSample.Delimiters.Contains(text);

    private static Task CheckStartAsync(Stream source, TextInput input, FileLayout layout)
    {
        _ = new RecordReader(input, layout, warn: _ => { }).Read().FirstOrDefault();
        return Task.CompletedTask;
    }

    private Task ImportAsync(ParseResult parsed, string path, Importer importer, CancellationToken cancellation)
    {
        return ReadAsync(parsed, path, async (source, input, layout) =>
        {
            await using var progress =
                new LiveLine(() => $"importing: {importer.Imported:n0} records{input.Progress: (0 %)}", logs: true);
            var rows = new RecordReader(input, layout, Warn).Read();
            if (parsed.GetValue(_bucket) is { } bucket) rows = IntoBucket(rows, bucket);
            await importer.RunAsync(source.CanSeek ? rows.ToAsyncEnumerable() : PipedRows.Of(rows), Warn, cancellation);
        });

        void Warn(string message) => LiveLine.Warn($"{NameOf(path)}: {message}");
    }

    private static string NameOf(string path) => path == "-" ? "standard input" : path;

    /// <summary>Opens a file for a reader, and adds the file's name to its errors.</summary>
    private async Task ReadAsync(ParseResult parsed, string path, Func<Stream, TextInput, FileLayout, Task> read)
    {
        var name = NameOf(path);
        var encoding = parsed.GetValue(_encoding) is not { } given ? null : StrictText.Named(given)
            ?? throw new UsageException($"unknown encoding '{given}': expected a name such as windows-1252 or shift_jis");
        var layout = Layout(parsed) with { Format = _bulk.Format(parsed, path) };
        try
        {
            // On Windows, a spreadsheet may still have the file open.
            await using var source = path == "-"
                ? Console.OpenStandardInput()
                : File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var input = new TextInput(source, encoding);
            await read(source, input, layout);
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{name}: {e.Message}");
        }
        catch (FailedException e)
        {
            throw new FailedException($"{name}: {e.Message}");
        }
    }

    // Equal keys of different buckets would overwrite each other.
    private static IEnumerable<Row> IntoBucket(IEnumerable<Row> rows, string bucket)
    {
        string? source = null;
        return rows.Select(row => row.Record is not { Key: var key } record ? row
            : key.Bucket == (source ??= key.Bucket)
                ? row with { Record = record with { Key = new DynamoKey(key.Bytes, bucket) { Sort = key.Sort } } }
                : throw new InvalidDataException($"--bucket would merge the buckets '{source}' and '{key.Bucket}'"));
    }

    private void PrintSummary(ParseResult parsed, Importer done) => Console.Out.WriteLine(_bulk.IsJson(parsed)
        ? JsonLine.Of(json =>
        {
            json.WriteNumber("imported", done.Imported);
            json.WriteNumber("expired", done.Expired);
            json.WriteNumber("failed", done.Failed);
            json.WriteNumber("inDoubt", done.InDoubt);
            json.WriteNumber("repeatedKeys", done.Repeated.Count);
            json.WriteBoolean("repeatedKeysExact", done.Repeated.IsExact);
        })
        : $"records: {done.Imported} imported, {done.Expired} expired, {done.Failed} failed"
            + (done.InDoubt > 0 ? $", {done.InDoubt} in doubt" : "") + Repeats(done.Repeated));

    private static string Repeats(RepeatedKeys keys)
    {
        if (keys is { Count: 0, IsExact: true }) return "";
        var scope = keys.IsExact ? $"{keys.Distinct}" : $"the first {keys.Distinct}";
        var example = keys.First is { } key ? $", such as '{TerminalText.Line($"{key}")}'; the last record wins" : "";
        return $"{Environment.NewLine}keys: {keys.Count} of {scope} occurred more than once{example}";
    }
}
