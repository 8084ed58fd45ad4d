using System.CommandLine;
using System.Text;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo list`.</summary>
internal static class ListCommand
{
    public static Command Create()
    {
        var bucket = CommandLine.Bucket();
        var prefix = new Option<string?>("--prefix") { Description = "Only keys that begin with this text." };
        var buckets = CommandLine.Flag("--buckets", "List the names of all buckets instead.");
        var after = new Option<string?>("--after") { Description = "Resume from this page token." };
        var limit = CommandLine.Number("--limit", "Print about this many keys, then a token for --after on stderr.");
        var hex = CommandLine.Flag("--hex", "Print every key in hex, for 'get --hex'. Default: only binary keys.");
        var items = CommandLine.Flag(
            "--items", "Also list items, as the key, a tab and the sort key. Without it, an item ends the listing with status 2.");
        var r = CommandLine.Number("--r", "Read quorum for each partition.");
        var (sortType, stale, cluster) = (SortTypeOption.ForOutput(), new StaleOption(), new ClusterOptions());
        var command = cluster.AddTo(new Command("list", "Lists the keys of a bucket, one per line, in hash order.")
        {
            bucket, prefix, buckets, after, limit, hex, items, sortType, r, stale.Flag,
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            if (parsed.GetValue(buckets) && (parsed.GetValue(bucket) ?? parsed.GetValue(prefix) ?? parsed.GetValue(after)) is not null)
                throw new UsageException("--buckets cannot be combined with --bucket, --prefix or --after");
            if (parsed.GetValue(buckets) && parsed.GetValue(stale.Flag))
                throw new UsageException("--buckets cannot be combined with --allow-stale");
            if (parsed.GetValue(limit) < 1) throw new UsageException($"--limit must be at least 1 (got {parsed.GetValue(limit)})");
            var options = cluster.Client(parsed) with { Contacts = [.. await cluster.ContactsAsync(parsed, cancellation)], Timeout = cluster.Timeout(parsed) };
            var dynamo = await Connections.ClientAsync(options, cancellation);
            var settings = new RequestSettings(R: parsed.GetValue(r)) { AllowStale = stale.Of(parsed) };
            await StandardOutput.WriteUntilClosedAsync(ListAsync);
            return ExitCodes.Done;

            async Task ListAsync(StreamWriter output)
            {
                if (parsed.GetValue(buckets))
                {
                    await foreach (var name in dynamo.ListBucketsAsync(settings, cancellation))
                    {
                        output.WriteLine(
                            cluster.IsJson(parsed) ? JsonLine.Of(j => j.WriteString("bucket", name)) : TerminalText.Line(name));
                    }
                    return;
                }
                var prefixBytes = Encoding.UTF8.GetBytes(parsed.GetValue(prefix) ?? "");
                var left = parsed.GetValue(limit) ?? long.MaxValue;
                var (types, hasWarned) = (parsed.GetValue(hex) ? [SortType.Hex] : sortType.Of(parsed), false);
                for (var token = parsed.GetValue(after) ?? ""; ;)
                {
                    var page = await dynamo.ListPageAsync(
                        parsed.GetValue(bucket) ?? "default", prefixBytes, token, (int)Math.Min(left, 1000), settings, cancellation);
                    StaleOption.Warn(page.MayBeStale && !hasWarned);
                    hasWarned |= page.MayBeStale;
                    // A script that knows no sort keys would take an item for a plain key.
                    if (!parsed.GetValue(items) && page.Keys.Any(key => key.Sort is not null))
                        throw new UsageException(
                            "the listing is incomplete, as the bucket has keys with a sort key: list them with --items");
                    foreach (var key in page.Keys)
                        output.WriteLine(
                            cluster.IsJson(parsed) ? JsonLine.Of(j => Write(j, key)) : Format(key, parsed.GetValue(hex), types));
                    await output.FlushAsync(cancellation);
                    left -= page.Keys.Count;
                    if (page.Next is not { } next) return;
                    token = next;
                    if (left > 0) continue;
                    await Console.Error.WriteLineAsync($"dynamo: there may be more: --after {token}");
                    return;
                }
            }
        });
        return command;
    }

    // A key that contains a tab is printed as hex, so the tab only ever separates.
    private static string Format(DynamoKey key, bool asHex, SortType[] types) =>
        TerminalText.Field(KeySyntax.Format(key.Bytes.Span, asHex))
        + (key.Sort is { } sort ? $"\t{TerminalText.Field(SortSyntax.Show(sort, types))}" : "");

    public static void Write(System.Text.Json.Utf8JsonWriter json, DynamoKey key)
    {
        json.WritePropertyName("key");
        DynamoJson.WriteBytes(json, key.Bytes.Span);
        if (key.Sort is not { } sort) return;
        json.WritePropertyName("sort");
        DynamoJson.WriteBytes(json, sort.Bytes.Span);
    }
}
