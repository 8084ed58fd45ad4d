using System.CommandLine;
using Dynamo.Core.Backup;
using Dynamo.Storage.Dump;

namespace Dynamo.Host;

/// <summary>Reads a store for `dynamo admin salvage`, since the CLI has no storage engines. Ends when its input closes.</summary>
internal static class DumpCommand
{
    private static readonly CancellationTokenSource InputClosed = new();

    public static Command Create()
    {
        var dataDir = new Argument<string>("data-dir");
        var command = new Command(StoreDump.Command) { dataDir };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            // Ctrl-C reaches the CLI too, which closes the input. This process then removes its temporary files.
            Console.CancelKeyPress += (_, signal) => signal.Cancel = true;
            new Thread(CancelAtEndOfInput) { IsBackground = true }.Start();
            using var output = Console.OpenStandardOutput();
            new StoreDumper(output, InputClosed.Token).Dump(parsed.GetRequiredValue(dataDir));
            return ExitCodes.Stopped;
        });
        return command;
    }

    private static void CancelAtEndOfInput()
    {
        Console.In.ReadToEnd();
        InputClosed.Cancel();
    }
}
