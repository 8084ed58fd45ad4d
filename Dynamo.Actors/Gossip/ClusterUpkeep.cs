using Dynamo.Actors.Settings;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// The changes of the cluster state that a node makes unasked in each round: of the feature level, roll calls, recoveries,
/// the first ring and plans that wait.
/// </summary>
internal sealed class ClusterUpkeep(
    OwnState own, OwnLifecycle life, OwnStore store, LevelVotes levels, Founding founding, RollCaller rollCalls,
    DynamoSettings settings, WarningBoard warnings)
{
    public void RoundBegan()
    {
        if (life.IsServing)
        {
            own.Change(levels.Count(own.View));
            rollCalls.Step();
            store.Step();
        }
        WarnOfStalledReaping();
        founding.RoundBegan();
        own.Change(founding.Found(own.State, own.Self.Id));
        if (life.IsServing)
        {
            Rebalance();
            own.Change(WaitingPlan.Advance(own.State, own.Self.Id, settings.Bucket));
        }
    }

    private void WarnOfStalledReaping()
    {
        if (rollCalls.Warning is { } stalled) warnings.Raise("reaping", stalled, long.MaxValue);
        else warnings.Clear("reaping");
    }

    // Replacing a provisional ring ends the founding, so the level is chosen first.
    private void Rebalance()
    {
        if (own.State.Ring.IsProvisional)
        {
            if (levels.OfFounding(own.State) is not { } level) return;
            if (level > own.View.Level) own.Change(own.State.Header with { Level = level });
        }
        own.Change(Rebalancing.Apply(own.View, settings.Bucket));
    }
}
