using System.CommandLine;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin leave`.</summary>
internal static class LeaveCommand
{
    public static Command Create()
    {
        var nodes = new Argument<string[]>("nodes") { Description = "Node names.", Arity = ArgumentArity.OneOrMore };
        return AdminCall.Make(new Command("leave", "Stages the graceful removal of nodes, which hand off their partitions first.") { nodes }, async call =>
        {
            var (contact, directory) = await call.FindFormedAsync();
            var leaving = Array.ConvertAll(AdminCall.Members(directory, call.Get(nodes)!), member => member.Id);
            await call.Admin.StageAllAsync(contact, leaving, ChangeKind.Leave, call.Steps, call.Timeout, call.Cancellation);
            return await Changes.SayAsync(call, contact);
        });
    }
}
