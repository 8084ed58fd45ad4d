using System.CommandLine;
using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Client.Timing;
using Dynamo.Core.Access;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo export`.</summary>
internal static class ExportCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("file")
        {
            Description = "The file to write, compressed if it ends in .gz or .zst; '-' is standard output.",
            DefaultValueFactory = _ => "-",
        };
        var bucket = new Option<string?>("--bucket") { Description = "Only this bucket. Default: all." };
        var prefix = new Option<string?>("--prefix") { Description = "Only keys that begin with this text." };
        var bulk = new BulkOptions();
        const string description = "Writes keys and values as JSON Lines or CSV. See docs/use/import-export.md.";
        var command = bulk.AddTo(new Command("export", description) { file, bucket, prefix });
        command.SetAction(async (parsed, cancellation) =>
        {
            var path = parsed.GetValue(file)!;
            var dynamo = await bulk.ConnectAsync(parsed, cancellation);
            var retry = new Retry(dynamo.Clock, cancellation) { Limit = bulk.Timeout(parsed) };
            var exporter = new Exporter(dynamo, bulk.Settings(parsed), retry, bulk.InFlight(parsed));
            var (written, kept) = await ExportFile.WriteAsync(path, async output =>
            {
                await using var progress = path == "-" && !Console.IsOutputRedirected
                    ? null
                    : new LiveLine(() => $"exporting: {exporter.Exported:n0} keys", logs: true);
                var format = bulk.Format(parsed, path) ?? FileFormat.JsonLines;
                var start = Encoding.UTF8.GetBytes(parsed.GetValue(prefix) ?? "");
                // A CSV header depends on the rows below it, and a pipe cannot be rewritten.
                var hasSortColumn = format == FileFormat.Csv && await exporter.FindsItemAsync(parsed.GetValue(bucket), start);
                var hasMarkColumn = parsed.GetValue(bucket) is null && dynamo.HasLinearizableBuckets;
                using var writer = RecordWriter.Create(output, format, hasSortColumn, hasMarkColumn);
                await exporter.RunAsync(parsed.GetValue(bucket), start, writer);
            }, isComplete: () => exporter.Missing.IsEmpty, isEmpty: () => exporter.Exported == 0);
            if (kept is not null)
            {
                await Console.Error.WriteLineAsync(TerminalText.Line(
                    $"dynamo: the export is empty, so the former {written} is kept as {kept}. "
                    + $"To load that file into the cluster, run: dynamo import {ShellQuoting.Quote(kept)}"));
            }
            if (exporter.Missing.Failure is { } failure)
            {
                var place = path == "-" ? "" : $" in {written}";
                throw new FailedException($"the export is incomplete, with {Plural.Keys(exporter.Exported)}{place}: {failure.Message}");
            }
            // Standard output may carry the data.
            await (path != "-" && bulk.IsJson(parsed) ? Console.Out : Console.Error).WriteLineAsync(bulk.IsJson(parsed)
                ? JsonLine.Of(json =>
                {
                    json.WriteNumber("exported", exporter.Exported);
                    if (kept is not null) json.WriteString("kept", kept);
                })
                : $"keys: {exporter.Exported} exported");
            return ExitCodes.Done;
        });
        return command;
    }
}
