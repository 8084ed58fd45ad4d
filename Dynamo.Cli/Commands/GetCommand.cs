using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo get`.</summary>
internal static class GetCommand
{
    public static Command Create()
    {
        var key = new KeyOptions(isPlainRead: true);
        var raw = CommandLine.Flag("--raw", "Print only the value's bytes; fails if there are siblings.");
        var command = key.AddTo(new Command("get", "Prints a key's value, or all its siblings. Any remaining TTL goes to stderr.") { raw });
        command.SetAction(async (parsed, cancellation) =>
        {
            var dynamo = await Connections.ClientAsync(await key.ClientAsync(parsed, cancellation), cancellation);
            var got = await dynamo.GetAsync(key.Key(parsed), key.Settings(parsed), cancellation);
            StaleOption.Warn(got.MayBeStale);
            if (parsed.GetValue(key.Json)) DataText.PrintJson(key.KeyText(parsed), got);
            else if (!got.IsFound) await key.PrintNotFoundAsync(parsed, dynamo, cancellation);
            else if (parsed.GetValue(raw)) PrintRaw(got);
            // Someone sits at the shell: the conflict can be resolved at once.
            else if (Connections.AreKept && ShellLines.IsTerminal && got.Values.Count > 1 && got.Data.Count == 0)
                await ResolveCommand.ChooseAsync(dynamo, key, parsed, got, ttl: null, cancellation);
            else PrintText(got);
            return got.IsFound ? ExitCodes.Done : ExitCodes.NotFound;
        });
        return command;
    }

    private static void PrintText(GetResult got)
    {
        var siblings = got.Values.Count + got.Data.Count;
        if (siblings > 1) Console.Out.WriteLine($"{siblings} siblings, written concurrently; a put resolves them:");
        foreach (var value in got.Values) Console.Out.WriteLine(TerminalText.Value(value));
        foreach (var data in got.Data) DataText.Print(data);
        DataText.PrintExpiry(got);
    }

    private static void PrintRaw(GetResult got)
    {
        if (got.Data.Count > 0) throw new FailedException("the key holds a data type, which --raw cannot print");
        if (got.Values.Count > 1) throw new FailedException($"the key has {got.Values.Count} siblings: see them without --raw");
        using var output = Console.OpenStandardOutput();
        if (Console.IsOutputRedirected) output.Write(got.Values[0].Span);
        else Console.Out.Write(TerminalText.Value(got.Values[0]));
    }
}
