using System.CommandLine;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin clear`.</summary>
internal static class ClearCommand
{
    private const string Description = "Clears all staged changes, and cancels a plan that waits.";

    public static Command Create() => AdminCall.Make(new Command("clear", Description), async call =>
    {
        var (contact, cluster) = await call.FindFormedAsync();
        await call.Admin.ClearAsync(contact, call.Timeout, call.Cancellation);
        UnreachedNodes.Warn(await call.Admin.SpreadAsync(contact, call.Timeout, call.Cancellation));
        var staged = Changes.All(cluster);
        if (call.IsJson) JsonLine.Print(json => json.WriteNumber("cleared", cluster.Staged.Count + (cluster.IsSplitStaged ? 1 : 0)));
        else Console.Out.WriteLine(staged.Length == 0 ? "nothing was staged" : $"cleared: {staged}");
        return ExitCodes.Done;
    });
}
