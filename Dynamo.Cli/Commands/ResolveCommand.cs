using System.CommandLine;
using System.Globalization;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Typed;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo resolve`.</summary>
internal static class ResolveCommand
{
    public static Command Create()
    {
        var key = new KeyOptions(isWrite: true);
        var ttl = CommandLine.Ttl(
            "New time to live: a number with ms, s, m, h or d, or never. Default: the sibling keeps its expiry.");
        const string description = "Lists a key's siblings, asks which one to keep, and discards the others. "
            + "A script uses 'get --json' and 'put --context'.";
        var command = key.AddTo(new Command("resolve", description) { ttl });
        command.SetAction(async (parsed, cancellation) =>
        {
            var dynamo = await Connections.ClientAsync(await key.ClientAsync(parsed, cancellation), cancellation);
            var got = await dynamo.GetAsync(key.Key(parsed), key.Settings(parsed), cancellation);
            if (!got.IsFound)
            {
                await key.PrintNotFoundAsync(parsed, dynamo, cancellation);
                return ExitCodes.NotFound;
            }
            if (got.Data.Count > 0) throw new FailedException($"the key {key.KeyText(parsed)} holds a data type, which cannot be chosen: 'dynamo put' replaces all that it holds");
            if (got.Values.Count < 2) throw new FailedException($"the key {key.KeyText(parsed)} has no siblings to choose from");
            await ChooseAsync(dynamo, key, parsed, got, parsed.GetValue(ttl), cancellation);
            return ExitCodes.Done;
        });
        return command;
    }

    /// <param name="got">Has just been read.</param>
    /// <param name="ttl">Null: the sibling keeps its expiry.</param>
    public static async Task ChooseAsync(
        DynamoClient dynamo, KeyOptions key, ParseResult parsed, GetResult got, TimeSpan? ttl, CancellationToken cancellation)
    {
        var readAt = dynamo.Now;
        Show(got);
        if (Ask(got.Values.Count) is not { } chosen) return;
        if (chosen < 1 || chosen > got.Values.Count) throw new UsageException($"the sibling number must be between 1 and {got.Values.Count} (got {chosen})");
        var (type, encoding, ttlAtRead) = got.Metadata[chosen - 1];
        var remaining = ttlAtRead - (dynamo.Now - readAt);
        if (ttl is null && remaining <= TimeSpan.Zero)
            throw new FailedException($"sibling {chosen} has expired meanwhile, and nothing was written");
        var settings = key.Settings(parsed) with
        {
            Ttl = ttl ?? KeptMetadata.AsTtl(remaining),
            ContentType = type,
            ContentEncoding = encoding,
        };
        var put = await dynamo.PutAsync(key.Key(parsed), got.Values[chosen - 1], got.Context, settings, cancellation);
        Receipt.Print(key.KeyText(parsed), put, "resolved", parsed.GetValue(key.Json));
    }

    /// <summary>Shows the siblings as a numbered list.</summary>
    private static void Show(GetResult got)
    {
        Console.Out.WriteLine($"{got.Values.Count} siblings, written concurrently:");
        for (var i = 0; i < got.Values.Count; i++) Console.Out.WriteLine($"  {i + 1}) {TerminalText.Value(got.Values[i])}");
        DataText.PrintExpiry(got);
    }

    /// <returns>Null: all stay. So they do after Ctrl-C.</returns>
    /// <exception cref="UsageException">The answer is no number.</exception>
    private static int? Ask(int count)
    {
        var question = $"Keep which sibling (1 to {count}, or Enter to keep all)? ";
        string? answer;
        // Nothing else could interrupt a question at a terminal.
        if (ShellLines.IsTerminal) answer = new LineEditor(question, [], _ => []) { EndsByInterrupt = true }.Read()?.Trim();
        else
        {
            Console.Out.Write(question);
            answer = Console.In.ReadLine()?.Trim()
                ?? throw new UsageException(
                    "nothing was resolved, as the input has ended: a script writes its choice with 'dynamo put --context'");
        }
        if (string.IsNullOrEmpty(answer)) return null;
        return int.TryParse(answer, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw new UsageException($"the sibling number must be between 1 and {count} (got '{answer}')");
    }
}
