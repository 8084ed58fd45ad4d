using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin commit`.</summary>
internal static class CommitCommand
{
    private const string Description =
        "Commits the staged changes; exits 3 if a required node is unreachable or a concurrent plan wins.";

    public static Command Create()
    {
        var id = new Argument<string?>("plan") { Description = "Commit only if the plan still has this id, from 'dynamo admin plan'.", Arity = ArgumentArity.ZeroOrOne };
        var wait = CommandLine.Flag("--wait", "Wait until the plan and its handoffs have ended, as 'transfers --wait' does.");
        var whenPossible = CommandLine.Flag("--when-possible", "If members are down, start the plan once each has been back.");
        var confirm = new Confirmation("Proceed even if this makes data unavailable, or may lose acknowledged writes.");
        return AdminCall.Make(new Command("commit", Description) { id, wait, whenPossible, confirm.Yes }, async call =>
        {
            var (found, cluster) = await call.FindFormedAsync();
            var contact = cluster.CommitContact(found);
            var plan = await call.Admin.PlanAsync(contact, call.Timeout, call.Cancellation);
            switch (plan.ObjectionTo(call.Get(id), acceptsShortfall: false, acceptsLoss: false))
            {
                case (CommitGuard.PlanChanged, var reason): throw new UsageException($"{reason}: review it with 'dynamo admin plan'");
                case (CommitGuard.RemovesLiveNode, var reason):
                    throw new UsageException($"{reason}: 'dynamo admin commit {plan.Id}' confirms and loses data held nowhere else, "
                        + "'dynamo admin clear' cancels");
                case (CommitGuard.MayLoseWrites, var loss):
                    confirm.Require(call, loss, "Cancel with 'dynamo admin clear' if the nodes can come back");
                    break;
                case var (_, harm): confirm.Require(call, harm, "Lower the quorums first, cancel with 'dynamo admin clear'"); break;
            }
            if (await CommitAsync(call, contact, plan, call.Get(whenPossible)) is not { } awaited)
                throw new FailedException("another operator's plan won: this one was not applied. See 'dynamo admin status', then stage and plan again");
            call.Steps.Done($"the commit of plan {plan.Id}");
            if (awaited.Count > 0 && call.Get(wait) && !call.IsJson)
                await Console.Error.WriteLineAsync($"dynamo: the plan waits for {NodeNames.Some(awaited)}");
            if (call.Get(wait)) await UntilMovedAsync(call, cluster, plan);
            Say(call, plan, hasMoved: call.Get(wait), call.Get(wait) ? [] : awaited);
            return ExitCodes.Done;
        });
    }

    /// <returns>The members that the plan waits for; null: another plan has won.</returns>
    private static async Task<IReadOnlyList<NodeId>?> CommitAsync(AdminCall call, NodeAddress contact, PlanReport plan, bool mayWait)
    {
        try
        {
            if (!mayWait) await call.Admin.SubmitAsync(contact, plan, call.Timeout, call.Cancellation);
            else if (await call.Admin.CommitWhenPossibleAsync(contact, plan, call.Timeout, call.Cancellation) is [_, ..] awaited)
                return awaited;
            return await call.Admin.SpreadPlanAsync(contact, plan.Plan, call.Timeout, call.Cancellation) ? [] : null;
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

    private static void Say(AdminCall call, PlanReport plan, bool hasMoved, IReadOnlyList<NodeId> awaited)
    {
        if (call.IsJson)
        {
            JsonLine.Print(json =>
            {
                json.WriteString("plan", plan.Id);
                json.WriteNumber("epoch", plan.Epoch);
                json.WriteNumber("moves", plan.Moves);
                if (awaited.Count > 0) json.WriteNodes("waitsFor", awaited);
            });
        }
        else if (awaited.Count > 0)
            Console.Out.WriteLine($"accepted: the plan waits for {NodeNames.Some(awaited)}; 'dynamo admin clear' cancels it");
        else if (hasMoved) Console.Out.WriteLine($"committed: ring epoch {plan.Epoch}, {plan.Moves} replicas moved");
        else Console.Out.WriteLine($"committed: ring epoch {plan.Epoch}, {plan.Moves} replicas move; 'dynamo admin transfers --watch' shows the progress");
    }

    private static async Task UntilMovedAsync(AdminCall call, ClusterInfo cluster, PlanReport plan)
    {
        var whyDropped = $"plan {plan.Id} was cleared or overtaken by another: see 'dynamo admin status'";
        await new PlanWait(call, plan.FateIn, whyDropped).RunAsync(cluster);
    }
}
