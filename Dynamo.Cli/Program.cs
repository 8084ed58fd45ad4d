using Dynamo.Cli;
using Dynamo.Cli.Shell;
using Dynamo.Host;
using Dynamo.Remoting;

BatchScheduling.Enable();
FileRights.DenyOthers();
using var console = new Utf8Console();

return await Invocation.RunAsync(CommandTree.Create(), args);
