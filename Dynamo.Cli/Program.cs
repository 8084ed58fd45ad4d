using Dynamo.Cli;
using Dynamo.Cli.Shell;
using Dynamo.Host;
using Dynamo.Remoting;

BatchScheduling.Enable();
FileRights.DenyOthers();

// In an interactive shell, Ctrl-C ends only the current command: see ShellLines.
var isInteractive = args is [ShellLines.Command, ..] && ShellLines.IsTerminal;
return isInteractive ? await RunAsync(CancellationToken.None) : await StopSignals.RunAsync(RunAsync);

async Task<int> RunAsync(CancellationToken cancellation)
{
    using var console = new Utf8Console();
    return await StartupProfile.RunAsync(args, () => Invocation.RunAsync(CommandTree.Create(), args, cancellation));
}
