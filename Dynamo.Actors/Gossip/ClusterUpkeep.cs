using Akka.Event;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// What a node does unasked in each round: it advances the feature level, roll calls and plans that wait, and keeps its
/// warnings current.
/// </summary>
internal sealed class ClusterUpkeep(
    OwnState own, OwnLifecycle life, LevelVotes levels, RollCaller rollCalls, DynamoSettings settings, IStorageEngine engine,
    WarningBoard warnings, ILoggingAdapter log)
{
    private Task? _savingDefaults;

    public void RoundBegan()
    {
        WarnOfStalledReaping();
        if (settings.Cluster.IsLone) warnings.Report("founder", SoleFounder.Warning(own.Self.Id, own.State), log);
        if (!life.IsServing || own.Id is null) return;
        var isAdmitted = life.State.Claim == NameClaim.Member || own.State.RingMembers.SequenceEqual([own.Self.Id]);
        if (isAdmitted && _savingDefaults is null or { IsFaulted: true })
            _savingDefaults = SavedDefaults.SaveAsync(engine, settings.Bucket);
        own.Change(levels.Count(own.View));
        rollCalls.Step();
        own.Change(Rebalancing.Apply(own.View, settings.Bucket));
        own.Change(WaitingPlan.Advance(own.State, own.Self.Id, settings.Bucket));
    }

    private void WarnOfStalledReaping()
    {
        if (rollCalls.Warning is { } stalled) warnings.Raise("reaping", stalled, long.MaxValue);
        else warnings.Clear("reaping");
    }
}
