using Dynamo.Cli;
using Dynamo.Cli.Shell;
using Dynamo.Host;
using Dynamo.Remoting;

BatchScheduling.Enable();
FileRights.DenyOthers();
using var console = new Utf8Console();

return await StartupProfile.RunAsync(args, () => Invocation.RunAsync(CommandTree.Create(), args));
