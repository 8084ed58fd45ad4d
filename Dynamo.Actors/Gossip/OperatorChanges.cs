using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Applies an operator's messages about ring, buckets and grants to the cluster state.</summary>
internal static class OperatorChanges
{
    public static bool Includes(IWireMessage message) => message is StageChange or StageSplit or ClearChanges or CommitPlan
        or CommitWhenPossible or PatchBucket or ChangeGrants or AuditNote or SwitchLinearizable;

    /// <param name="self">The node that received the message.</param>
    /// <returns>The new state (unchanged if refused) and the answer to send.</returns>
    public static (ClusterState State, IWireMessage Answer) Apply(
        ClusterView view, Member self, DynamoSettings settings, IWireMessage change, DateTimeOffset now)
    {
        if (!Completeness.IsFormed(view.State)) return (view.State, new AdminRefused($"node {self.Id} has no ring yet"));
        if (change is ChangeGrants(var grants))
        {
            return Acknowledge(
                BucketChange.WhyGone(self) is { } gone
                    ? (view.State, gone) : grants.ApplyTo(view.State, now.ToUnixTimeMilliseconds()));
        }
        if (change is AuditNote note) return Acknowledge((view.State, Protection.WhyNot(view.State, note.Buckets)));
        var context = new PatchContext(
            self, settings.Cluster.Name, settings.Bucket, settings.Clock.MaxSkew, now.ToUnixTimeMilliseconds());
        if (change is SwitchLinearizable step)
            return Acknowledge(LinearizableSwitch.Step(view.State, step.Bucket, step.Next, step.FromVersion, context));
        if (change is PatchBucket order) return Apply(view.State, order, context);
        try
        {
            var state = change switch
            {
                StageChange stage => Staging.Stage(view.State, stage.Node, stage.Kind, stage.By),
                StageSplit => Staging.Split(view.State),
                CommitWhenPossible(var plan) => Staging.CommitWhenPossible(view, settings.Bucket, plan.BaseEpoch, plan.PlanId),
                ClearChanges => Staging.Clear(view),
                CommitPlan commit => Staging.Commit(view, settings.Bucket, commit.BaseEpoch, commit.PlanId),
                _ => throw new ArgumentException($"{change.GetType()} is not a change of the ring", nameof(change)),
            };
            return (state, new ChangeAccepted(state.Staged.Count(), state.Ring.Epoch));
        }
        catch (PlanException e)
        {
            return (view.State, new AdminRefused(e.Message));
        }
    }

    private static (ClusterState State, IWireMessage Answer) Acknowledge((ClusterState State, string? Refused) result) =>
        (result.State, result.Refused is { } reason ? new AdminRefused(reason) : new Acknowledged());

    private static (ClusterState State, IWireMessage Answer) Apply(ClusterState state, PatchBucket order, PatchContext context)
    {
        var (patch, bucket) = (order.Patch, order.Patch.Bucket);
        if (patch.IfVersion is { } expected && expected != (state.BucketTable[bucket].Entry?.Version ?? 0))
            return (state, new BucketSet(bucket, 0));
        var (changed, refused) = patch.ApplyTo(state, context);
        var version = patch.SetsFields ? changed.BucketTable[bucket].Entry?.Version ?? 0 : 0;
        return (order.IsDryRun ? state : changed, refused is null ? new BucketSet(bucket, version) : new AdminRefused(refused));
    }
}
