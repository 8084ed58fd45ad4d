using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin force-remove`.</summary>
internal static class ForceRemoveCommand
{
    public static Command Create()
    {
        var node = new Argument<string>("node") { Description = "The name of a permanently lost node." };
        var yes = CommandLine.Flag("--yes", "Remove the node even if it is alive.");
        return AdminCall.Make(new Command("force-remove", "Stages the removal of a node without handoff. Data held only by that node is lost.") { node, yes }, async call =>
        {
            var (contact, cluster) = await call.FindFormedAsync();
            var lost = new NodeId(call.Get(node)!);
            if (!cluster.IsUnmet(lost) && !call.Get(yes) && AdminCall.Members(cluster, [lost.Name]) is [var member]
                && await call.Admin.WhyNotForceRemoveAsync(cluster, member, call.Timeout, call.Cancellation) is { } reason)
                throw new UsageException($"{reason}; --yes removes it anyway");
            await call.Admin.ForceRemoveAsync(contact, lost, call.Timeout, call.Cancellation);
            call.Steps.Done($"the staged force-remove of {lost}");
            return await Changes.SayAsync(call, contact);
        });
    }
}
