using Dynamo.Actors.Settings;
using Dynamo.Core.Backup;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Gossip;

/// <summary>Derives a feature's share of a state that the node is about to adopt, in place of its former view.</summary>
internal delegate ClusterState Reconciler(ClusterView former, ClusterState state);

internal static class Reconcilers
{
    /// <returns>In the order in which they must run.</returns>
    public static Reconciler[] Of(DynamoSettings settings, IStorageEngine engine)
    {
        var (site, defaults) = (settings.Cluster.Name, settings.Bucket);
        return
        [
            (former, state) => CleanStops.CloseEnded(state, former.Self),
            (_, state) => EntryScopes.Reconcile(state, site),
            (_, state) => Linking.Conform(state, site, defaults),
            (_, state) => LinearizableSwitch.Reconcile(state, site, defaults),
            (former, state) => IndexUpkeep.KeepSiblings(state, former.Self, site, defaults),
            (_, state) => IndexUpkeep.MirrorSeeding(state, site),
            (_, state) => FormerNames.Track(state, site, settings.Storage.Rename?.FormerName),
            (former, state) => BucketMove.Track(former.State, state, former.Self, defaults),
            (former, state) => FeedRules.RenewAfterRemovals(former, state, engine.Gaps, defaults),
            (former, state) => engine.IsVolatile ? state : PossibleLoss.RecordRemovals(former.State, state, defaults),
        ];
    }
}
