using System.Diagnostics;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The `--wait` of `commit` and `transfers`: until a plan and its handoffs have ended.</summary>
/// <param name="fateIn">What has become of the plan in a later state.</param>
/// <param name="whyDropped">The failure if the plan is dropped.</param>
internal sealed class PlanWait(AdminCall call, Func<ClusterState, PlanFate> fateIn, string whyDropped)
{
    private static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(1);
    private readonly Stopwatch _stall = new();

    /// <param name="known">The cluster as last seen.</param>
    /// <returns>The ring and the members' reports at the end.</returns>
    /// <exception cref="FailedException">The plan was dropped, or it or a handoff waits for a member that is down.</exception>
    public async Task<(RingInfo Ring, IReadOnlyList<NodeTransfers> Nodes)> RunAsync(ClusterInfo known)
    {
        var last = await new ClusterPoll(call, known).UntilAsync(PollAsync, poll => poll.IsFinal, TimeSpan.MaxValue);
        return last.Failure is { } failure ? throw new FailedException(failure) : (last.Ring, last.Nodes);
    }

    private async Task<Poll> PollAsync(NodeAddress contact, ClusterInfo now)
    {
        var fate = fateIn(now.Directory.State);
        if (fate == PlanFate.Dropped) return new(now.Ring, [], IsDone: false, whyDropped);
        if (fate == PlanFate.Pending)
        {
            var moving = await call.Admin.TransfersAsync(contact, call.Timeout, call.Cancellation);
            return new(now.Ring, moving, IsDone: false, IfLasting(new HandOffs(now.Directory, moving).WhyPlanStalls()));
        }

        // A former owner reports its handoffs only once it knows that the plan has ended.
        var spread = new StateSpread(call.Admin.Nodes, contact, call.Timeout, call.Cancellation) { IsOfRing = true };
        var cluster = await spread.UntilAsync(HaveSameOwners, call.Timeout);
        var nodes = await call.Admin.TransfersAsync(contact, call.Timeout, call.Cancellation);
        var handOffs = new HandOffs(cluster, nodes);
        var whySilent = IfLasting(handOffs.Silent.Length == 0 ? null
            : $"no answer from {NodeNames.Some(handOffs.Silent)}, whose handoffs may not have ended");
        return new(now.Ring, nodes, spread.IsAgreed && handOffs.AreDone, handOffs.WhyStuck() ?? whySilent);
    }

    private string? IfLasting(string? obstacle)
    {
        if (obstacle is null) _stall.Reset();
        else _stall.Start();
        return _stall.Elapsed < MaxStall ? null : obstacle;
    }

    private static bool HaveSameOwners(ClusterState one, ClusterState other) =>
        one.Ring.IsSamePlan(other.Ring) && one.Ring.IsSettled == other.Ring.IsSettled;

    private sealed record Poll(RingInfo Ring, IReadOnlyList<NodeTransfers> Nodes, bool IsDone, string? Failure)
    {
        public bool IsFinal => IsDone || Failure is not null;
    }
}
