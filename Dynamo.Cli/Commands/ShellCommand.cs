using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo shell`.</summary>
internal static class ShellCommand
{
    private static readonly string[] Ends = ["exit", "quit"];

    /// <param name="root">The commands that the shell runs.</param>
    public static Command Create(RootCommand root)
    {
        var dir = CommandLine.Dir();
        var contact = CommandLine.Contact();
        var bucket = CommandLine.Bucket();
        var timeout = new Option<string?>("--timeout") { Description = "Timeout for each request: 500ms, 3s, 1m. Default 3s." };
        var json = CommandLine.Json();
        const string description = "Runs commands over one connection, interactively or from piped stdin. "
            + "A piped script runs to its end, and exits with the status of the last line that failed.";
        var command = new Command(ShellLines.Command, description) { bucket, timeout, contact, dir, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            var given = new List<(string, string?)>();
            if (parsed.GetResult(dir) is { Implicit: false }) given.Add(("--dir", parsed.GetValue(dir)));
            foreach (var address in parsed.GetValue(contact) ?? []) given.Add(("--contact", address));
            if (parsed.GetValue(bucket) is { } name) given.Add(("--bucket", name));
            if (parsed.GetValue(timeout) is { } limit) given.Add(("--timeout", limit));
            if (parsed.GetValue(json)) given.Add(("--json", null));
            Connections.AreKept = true;
            return await RunAsync(root, new ShellLines(root), given, cancellation);
        });
        return command;
    }

    /// <returns>The exit status of the last command or, for a script, of the last one that failed.</returns>
    private static async Task<int> RunAsync(RootCommand root, ShellLines lines, IReadOnlyList<(string Name, string? Value)> given, CancellationToken cancellation)
    {
        for (var status = ExitCodes.Done; ;)
        {
            if (await lines.NextAsync(cancellation) is not { } line) return status;
            if (line.TrimStart() is "" or ['#', ..]) continue;
            string[] words;
            try
            {
                words = ShellWords.Of(line);
            }
            catch (UsageException e)
            {
                Console.Error.WriteLine($"dynamo: {e.Message}");
                status = ExitCodes.BadUsage;
                continue;
            }
            if (Ends.Contains(words[0])) return status;
            if (words[0] == "help") words = [.. words[1..], "--help"];
            if (words[0] == ShellLines.Command)
            {
                Console.Error.WriteLine("dynamo: already in a shell");
                status = ExitCodes.BadUsage;
                continue;
            }
            using var running = lines.Running(cancellation);
            var options = words.TakeWhile(w => w != "--").ToArray();
            var result = await Invocation.RunAsync(root, [.. options, .. Defaults(root, options, given), .. words[options.Length..]], running.Token);
            if (result != ExitCodes.Done || !Console.IsInputRedirected) status = result;
        }
    }

    // The shell's own options are those of each command that has them, unless the line says otherwise.
    private static IEnumerable<string> Defaults(RootCommand root, string[] words, IReadOnlyList<(string Name, string? Value)> given)
    {
        var options = Invocation.Parse(root, words).CommandResult.Command.Options.Select(o => o.Name).ToHashSet();
        foreach (var (name, value) in given)
        {
            if (!options.Contains(name) || words.Any(w => w == name || w.StartsWith($"{name}=", StringComparison.Ordinal))) continue;
            yield return name;
            if (value is not null) yield return value;
        }
    }
}
