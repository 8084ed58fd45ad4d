using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Documents;
using Dynamo.Core.Measurement;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin top`.</summary>
internal static class TopCommand
{
    public static Command Create()
    {
        var limit =
            CommandLine.Number("--limit", $"Rows per list, 1 to {TopLists.MaxRows}. Default: {TopDocument.DefaultRows}.");
        var command = new Command(
            "top", "Shows the busiest and largest keys, buckets and credentials of the last minute.") { limit };
        return AdminCall.Make(command, async call =>
        {
            var rows = call.Get(limit) ?? TopDocument.DefaultRows;
            if (rows is < 1 or > TopLists.MaxRows)
                throw new UsageException($"--limit must be between 1 and {TopLists.MaxRows} (got {rows})");
            var top =
                await TopDocument.ReadAsync(call.Admin, await call.FormedClusterAsync(), rows, call.Timeout, call.Cancellation);
            if (call.IsJson) JsonLine.PrintDocument(top);
            else Print(top);
            return ExitCodes.Done;
        });
    }

    private static void Print(TopDocument top)
    {
        Print("keys with the most requests", top.Requests.Select(Named));
        Print("keys with the most bytes read and written", top.Bytes.Select(Named), isSize: true);
        Print("largest records", top.Largest.Select(Named), isSize: true);
        Print("records with the most siblings", top.Siblings.Select(Named));
        Print("requests by bucket", top.Buckets);
        Print("requests by credential", top.Credentials);
        Print("refusals by credential", top.Refused);
        if (top.Requests.Count == 0) Console.Out.WriteLine("no key was read or written in the last minute");
        if (top.Silent.Count > 0)
            Console.Out.WriteLine($"no answer from {string.Join(", ", top.Silent)}: their requests are not counted");

        static TopName Named(TopKey row) => new($"{row.Bucket}/{new KeyName(row.Key, row.Sort)}", row.Value);
    }

    // Plain lines, because a table would hide the column of keys if one is wider than the terminal.
    private static void Print(string title, IEnumerable<TopName> rows, bool isSize = false)
    {
        foreach (var (index, (name, value)) in rows.Index())
        {
            if (index == 0) Console.Out.WriteLine(title);
            Console.Out.WriteLine($"{(isSize ? Human.Bytes(value) : $"{value}"),12}  {TerminalText.Line(name)}");
        }
    }
}
