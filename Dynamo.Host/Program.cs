using System.CommandLine;
using Dynamo.Host;
using Dynamo.Remoting;

BatchScheduling.Enable();
FileRights.DenyOthers();
using var console = new Utf8Console();

var config = new Option<FileInfo>("--config", "-c") { Description = "The node's HOCON file; see hocon/node.conf. '-': standard input.", Required = true };
var check = new Option<bool>("--check") { Description = "Validate the configuration without starting the node; exits 2 if it is invalid." };
var print = new Option<bool>("--print") { Description = "As --check, and print the effective settings, secrets hidden." };
var log = new Option<FileInfo?>("--log") { Description = "Log to this file and keep running when the terminal closes. SIGHUP reopens the file." };
var reuseName = new Option<bool>("--reuse-name")
{
    Description = "If the data directory is empty and a former member had the node's name, start as NAME.2, NAME.3, …",
};
var command = new RootCommand("Runs one node of an AkkaDynamo cluster until Ctrl-C or SIGTERM.") { config, check, print, log, reuseName };
command.Subcommands.Add(DumpCommand.Create());
HelpAliases.RemoveSlashed(command);
command.SetAction(async (parsed, _) =>
{
    if (parsed.GetValue(check) || parsed.GetValue(print))
        return await NodeProcess.CheckAsync(parsed.GetValue(config)!, parsed.GetValue(print), parsed.GetValue(reuseName));
    var lines = parsed.GetValue(log) is { } file ? new LogFile(file.FullName) : null;
    return await NodeProcess.RunAsync(parsed.GetValue(config)!, lines, parsed.GetValue(reuseName));
});

var invoked = command.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
if (invoked.Errors.Count > 0)
{
    // What follows names types of .NET.
    var mistake = invoked.Errors[0].Message.Split(" as expected type")[0].TrimEnd('.');
    Console.Error.WriteLine($"dynamo-host: {mistake}. See 'dynamo-host --help'.");
    return ExitCodes.BadConfiguration;
}
try
{
    return await invoked.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false });
}
catch (Exception e)
{
    Console.Error.WriteLine($"dynamo-host: {e.Message}");
    return ExitCodes.CouldNotStart;
}
