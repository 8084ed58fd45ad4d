using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Tampers with the cluster id that a node sees of its peers.</summary>
internal static class IdMutations
{
    private static readonly string Key = ClusterId.ToSetting(null).Key;

    public static object Apply(SimWorld world, object message) => (world.Mutation, message) switch
    {
        (WireMutation.IdsIgnored, GossipSyn syn) when world.HasStrayDisks => WithoutId(syn),
        (WireMutation.IdsIgnored, GossipDelta delta) when world.HasStrayDisks => delta with
        {
            Difference = delta.Difference with { Header = default, Entries = delta.Difference.Entries.Without(EntryTag.RollCall) },
        },
        (WireMutation.IdsDiffer, GossipSyn syn) when ClusterId.OfSyn(syn.Settings) is { } id && world.Now > TimeSpan.FromSeconds(8) =>
            syn with { Settings = syn.Settings.Replace(ClusterId.ToSetting(id), ClusterId.ToSetting(id + 1)) },
        _ => message,
    };

    /// <param name="node">The receiver of the difference.</param>
    public static GossipDelta WithOptionsOfDisk(GossipDelta delta, SimNode node) => !node.IsMarked ? delta
        : delta with { Difference = delta.Difference.Merge(ClusterState.Empty with { BucketTable = node.State.BucketTable }) };

    private static GossipSyn WithoutId(GossipSyn syn) => syn with { Settings = syn.Settings.RemoveAll(setting => setting.Key == Key) };
}
