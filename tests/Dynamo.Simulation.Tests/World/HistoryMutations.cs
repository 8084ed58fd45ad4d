using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Tampers with the history that a node sees of its peers.</summary>
internal static class HistoryMutations
{
    // The byte of a recovery, and the stamp before the restore.
    private const int BytesBeforeFloor = 17;

    private static readonly AgreedSetting NoHistory = History.ToSetting(null);

    public static object Apply(SimWorld world, object message) => (world.Mutation, message) switch
    {
        (_, GossipSyn syn) when world.NodesWithoutHistories.Contains(syn.From.Node) => Showing(syn),
        (WireMutation.HistoriesHidden, GossipSyn syn) => Showing(syn, NoHistory),
        (WireMutation.CopiesShowHistories, GossipSyn syn) when syn.Settings.Contains(NoHistory) =>
            Showing(syn, History.ToSetting(new History(1, 1, [], default, Plan: null, IsRefilling: false))),
        (WireMutation.FloorsDropped, GossipDelta delta) =>
            delta with { Difference = delta.Difference with { Entries = WithoutFloors(delta.Difference.Entries) } },
        (WireMutation.FoundingsShareCalls, GossipDelta delta) when world.HasStrayDisks =>
            delta with { Difference = WithSharedCalls(delta.Difference) },
        _ => message,
    };

    private static GossipSyn Showing(GossipSyn syn, params AgreedSetting[] history) =>
        syn with { Settings = [.. syn.Settings.Where(setting => setting.Key != NoHistory.Key), .. history] };

    // The calls of a recovery seem to be much later calls of the cluster's founding.
    private static ClusterState WithSharedCalls(ClusterState difference)
    {
        if (difference.Entries.All(EntryTag.RollCall).All(call => call.Entry.Value.IsEmpty)) return difference;
        var entries = difference.Entries.Without(EntryTag.RollCall);
        return difference with { Entries = entries.With(EntryTag.RollCall, $"{difference.Header.FoundingId:x12}", new(1000)) };
    }

    private static TaggedEntries WithoutFloors(TaggedEntries entries) => entries.All(EntryTag.RollCall).Aggregate(
        entries.Without(EntryTag.RollCall), (all, call) => all.With(EntryTag.RollCall, call.Name, call.Entry with
        {
            Value = call.Entry.Value[..Math.Min(BytesBeforeFloor, call.Entry.Value.Length)],
        }));
}
