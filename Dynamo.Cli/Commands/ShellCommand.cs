using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo shell`.</summary>
internal static class ShellCommand
{
    private const string Use = ShellLines.Use;
    private const string UseHelp = "'use BUCKET' sets the bucket of the commands that follow, except those of 'admin'.";

    private static readonly string[] Ends = ["exit", "quit"];

    // The line cannot be edited while Tab waits for the cluster.
    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromSeconds(3);

    /// <param name="root">The commands that the shell runs.</param>
    public static Command Create(RootCommand root)
    {
        var dir = CommandLine.Dir();
        var contact = CommandLine.Contact();
        var bucket = CommandLine.Bucket();
        var timeout = new Option<string?>("--timeout") { Description = "Timeout for each request: 500ms, 3s, 1m. Default 3s." };
        var json = CommandLine.Json();
        const string description = "Runs commands over one connection, interactively or from piped stdin. "
            + UseHelp + " Quote a value that has spaces, such as JSON. A piped script runs to its end, "
            + "unless a 'use' fails, and exits with the status of the last line that failed.";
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
            var completion = new ShellCompletion(root, () => BlockingCalls.Run(
                () => ListBucketsAsync(token => CommandLine.ContactsAsync(parsed, dir, contact, token))));
            // A script's first bytes tell its encoding, and the wait for them must not hold up Ctrl-C.
            var lines = await Task.Run(() => new ShellLines(completion), cancellation).WaitAsync(cancellation);
            return await RunAsync(root, lines, new ShellDefaults(root, given), cancellation);
        });
        return command;
    }

    private static async Task<List<string>> ListBucketsAsync(
        Func<CancellationToken, Task<IReadOnlyList<NodeAddress>>> findContacts)
    {
        using var limit = new CancellationTokenSource(CompletionTimeout);
        var contacts = await findContacts(limit.Token);
        var options = new DynamoClientOptions { Contacts = [.. contacts], Tls = TlsFromEnvironment.Read() };
        var dynamo = await Connections.ClientAsync(options, limit.Token);
        return await dynamo.ListBucketsAsync(cancellation: limit.Token).ToListAsync(limit.Token);
    }

    /// <returns>The exit status of the last command or, for a script, of the last one that failed.</returns>
    private static async Task<int> RunAsync(RootCommand root, ShellLines lines, ShellDefaults defaults, CancellationToken cancellation)
    {
        for (var status = ExitCodes.Done; ;)
        {
            if (await lines.NextAsync(defaults.Bucket, cancellation) is not { } line) return status;
            if (line.TrimStart() is "" or ['#', ..]) continue;
            int result;
            try
            {
                var words = ShellWords.Of(line);
                if (Ends.Contains(words[0])) return status;
                using var running = lines.Running(cancellation);
                result = await RunLineAsync(root, defaults, words, running.Token);
            }
            catch (UsageException e)
            {
                // The script's later lines would write to the wrong bucket.
                var ends = Console.IsInputRedirected && line.TrimStart().Split(null, 2)[0] == Use;
                Console.Error.WriteLine($"dynamo: {TerminalText.Line(e.Message)}{(ends ? "; the script ends here" : "")}");
                if (ends) return ExitCodes.BadUsage;
                result = ExitCodes.BadUsage;
            }
            if (result != ExitCodes.Done || !Console.IsInputRedirected) status = result;
        }
    }

    /// <exception cref="UsageException">The shell itself refuses the line.</exception>
    private static async Task<int> RunLineAsync(RootCommand root, ShellDefaults defaults, string[] words, CancellationToken cancellation)
    {
        switch (words)
        {
            case [ShellLines.Command, ..]:
                throw new UsageException("already in a shell");
            case ["help", Use] or [Use, "--help" or "-h"]:
                Console.Out.WriteLine(UseHelp);
                return ExitCodes.Done;
            case [Use, .. var arguments]:
                defaults.Use(arguments);
                return ExitCodes.Done;
            case ["help", .. var command]:
                var status = await Invocation.RunAsync(root, [.. command, "--help"], cancellation);
                if (command.Length == 0) Console.Out.WriteLine(UseHelp);
                return status;
            default:
                return await Invocation.RunAsync(root, defaults.AddTo(words), cancellation);
        }
    }
}
