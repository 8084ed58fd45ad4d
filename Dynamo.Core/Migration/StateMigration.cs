using Dynamo.Core.Buckets;
using Dynamo.Core.Disasters;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Migration;

/// <summary>
/// Brings the cluster state in the store of an earlier release up to date, when the store opens. Each step is idempotent,
/// because the stored level stays low until the members vote. No step raises that level, which would end held peers.
/// </summary>
internal static class StateMigration
{
    /// <summary>The row in which releases up to 0.14.0 save the open changes of N. For 0.5.0 it is their only record.</summary>
    public const string ResizesName = "resizes";

    /// <summary>That row without any change of N. A stale row would reopen a finished one at each start.</summary>
    public static byte[] NoResizes => [0];

    public static ClusterState Apply(ClusterState saved, NodeId self, StoreFacts facts)
    {
        var entries = saved.Entries;
        if (HasUnreportedSetAside(saved, facts)) entries = entries.WithFlag(EntryTag.SetAsideAtUpgrade, self.Name, isOn: true);
        if (IsUnannounced(saved, self, facts)) entries = entries.WithFlag(EntryTag.StoreReplaced, self.Name, isOn: true);
        return saved with { Entries = entries };
    }

    /// <summary>Reads the row <see cref="ResizesName"/>: for each bucket, the smallest former N and the largest N.</summary>
    public static ClusterState ReadResizesInto(ClusterState state, BucketOptions defaults, ref ByteReader from)
    {
        for (var left = from.ListLength(); left > 0; left--)
        {
            var (bucket, min, max) = (from.Text(), from.Int(), from.Int());
            var (n, known) = (state.OptionsOf(bucket, defaults).Quorum.N, state.MoveOf(bucket)!);
            state = state.With(bucket, known.Covering(n, max == n ? [min] : [min, max]));
        }
        return state;
    }

    // Stores have recorded possible losses for as long as they have claimed to be first stores.
    private static bool HasUnreportedSetAside(ClusterState saved, StoreFacts facts) =>
        saved.Level < FeatureLevel.V090 && facts.HasSetAside && !saved.Entries.All(EntryTag.FirstStore).Any();

    // Such a store cannot tell whether it has had a predecessor, so it refills.
    private static bool IsUnannounced(ClusterState saved, NodeId self, StoreFacts facts) =>
        saved.Level < FeatureLevel.V0100 && facts.Gaps.IsUndecided && !saved.Ring.To.IsNone
        && saved.Members.ContainsKey(self) && !UndecidedStores.NamesIn(saved, EntryTag.UndecidedStore, self).Any();
}
