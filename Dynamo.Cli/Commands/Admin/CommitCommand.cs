using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin commit`.</summary>
internal static class CommitCommand
{
    public static Command Create()
    {
        var id = new Argument<string?>("plan") { Description = "Commit only if the plan still has this id, from 'dynamo admin plan'.", Arity = ArgumentArity.ZeroOrOne };
        var wait = CommandLine.Flag("--wait", "Wait until all partitions have moved.");
        var confirm = new Confirmation();
        return AdminCall.Make(new Command("commit", "Commits the staged changes; exits 3 if a required node is unreachable or a concurrent plan wins.") { id, wait, confirm.Yes }, async call =>
        {
            var (found, cluster) = await call.FindAsync();
            var contact = InRing(cluster, found);
            var plan = await call.Admin.PlanAsync(contact, call.Timeout, call.Cancellation);
            if (call.Get(id) is { } wanted && !string.Equals(wanted, plan.Id, StringComparison.OrdinalIgnoreCase))
                throw new UsageException($"the plan is now {plan.Id}, not {wanted}: review it with 'dynamo admin plan'");
            if (call.Get(id) is null && plan.RemovedAlive is { Count: > 0 } alive)
                throw new UsageException($"the plan removes {string.Join(", ", alive)}, which {(alive.Count == 1 ? "is" : "are")} alive: 'dynamo admin commit {plan.Id}' confirms and loses data held nowhere else, 'dynamo admin clear' cancels");
            confirm.Require(call, plan.Shortfall, "Lower the quorums first, cancel with 'dynamo admin clear'");
            if (!await CommitAsync(call, contact, plan))
                throw new FailedException("another operator's plan won: this one was not applied. See 'dynamo admin status', then stage and plan again");
            call.Steps.Done($"the commit of plan {plan.Id}");
            if (call.Get(wait)) await UntilMovedAsync(call, cluster, plan);
            Say(call, plan, hasMoved: call.Get(wait));
            return ExitCodes.Done;
        });
    }

    // Only a node of the ring takes a commit.
    private static NodeAddress InRing(ClusterInfo cluster, NodeAddress found)
    {
        if (cluster.Present.FirstOrDefault(m => m.Address == found) is not { Status: MemberState.Joining }) return found;
        return cluster.Present.FirstOrDefault(m => m.Status == MemberState.Up && !cluster.Unreachable.Contains(m.Id))?.Address ?? found;
    }

    private static async Task<bool> CommitAsync(AdminCall call, NodeAddress contact, PlanReport plan)
    {
        try
        {
            return await call.Admin.CommitAsync(contact, plan, call.Timeout, call.Cancellation);
        }
        catch (DynamoBadRequestException e)
        {
            // The command was right: the plan could be made. A node does not answer, or the cluster has changed since.
            throw new FailedException($"{e.Message}; see 'dynamo admin status' and 'dynamo admin transfers'");
        }
        catch (DynamoUnavailableException e) when (e.IsTimeout)
        {
            throw new FailedException($"{e.Message}. The node may have committed the plan, which would start when it returns: 'dynamo admin clear' cancels it");
        }
    }

    private static void Say(AdminCall call, PlanReport plan, bool hasMoved)
    {
        if (call.IsJson)
        {
            JsonLine.Print(json =>
            {
                json.WriteString("plan", plan.Id);
                json.WriteNumber("epoch", plan.Epoch);
                json.WriteNumber("moves", plan.Moves);
            });
        }
        else if (hasMoved) Console.Out.WriteLine($"committed: ring epoch {plan.Epoch}, {plan.Moves} replicas moved");
        else Console.Out.WriteLine($"committed: ring epoch {plan.Epoch}, {plan.Moves} replicas move; 'dynamo admin transfers --watch' shows the progress");
    }

    // A later plan is another operator's; this one was finished before it, or was merged into it.
    private static Task UntilMovedAsync(AdminCall call, ClusterInfo cluster, PlanReport plan) =>
        new ClusterPoll(call, cluster).UntilAsync(
            (contact, _) => call.Admin.RingAsync(contact, call.Timeout, call.Cancellation),
            ring => ring.Epoch > plan.Epoch || (ring.Epoch == plan.Epoch && ring.IsSettled),
            TimeSpan.MaxValue);
}
