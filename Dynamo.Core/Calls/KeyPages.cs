using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Calls;

/// <summary>Keys of one bucket that one node can read from its own store.</summary>
/// <param name="leader">The first primary of the first key, which is a primary of all.</param>
internal sealed class KeyPage(string bucket, NodeId leader, ByteBudget room)
{
    private ByteBudget _room = room;

    public string Bucket => bucket;

    /// <summary>The places of the keys in the caller's list.</summary>
    public List<int> Indexes { get; } = [];

    /// <summary>False: every primary of the first key is one of all keys.</summary>
    public bool NeedsLeader { get; init; }

    public bool TryAdd(int index, StorageKey key, ReadOnlySpan<NodeId> primaries)
    {
        if (!primaries.Contains(leader) || !_room.TryTake(key.Encoded.Length)) return false;
        Indexes.Add(index);
        return true;
    }
}

/// <summary>Divides the keys of a batch among few nodes, because a request costs more than a key in it.</summary>
internal static class KeyPages
{
    /// <param name="keys">Each with the name of its bucket.</param>
    /// <param name="nOf">The N of a bucket.</param>
    /// <param name="room">That of one page.</param>
    public static List<KeyPage> Of(
        ClusterState state, IEnumerable<(string Bucket, StorageKey Key)> keys, Func<string, int> nOf, ByteBudget room)
    {
        List<KeyPage> pages = [];
        var open = new Dictionary<string, (int N, Dictionary<NodeId, KeyPage> ByLeader)>();
        var nodes = state.Ring.Serving.Nodes.Count;
        foreach (var (index, (bucket, key)) in keys.Index())
        {
            if (!open.TryGetValue(bucket, out var known)) open[bucket] = known = (nOf(bucket), []);
            var primaries = Placement.For(state, state.Ring.Serving.PartitionOf(key.Token), known.N).Primaries;
            if (TryAdd(known.ByLeader, index, key, primaries)) continue;
            var page = known.ByLeader[primaries[0]] = new(bucket, primaries[0], room) { NeedsLeader = nodes > known.N };
            page.TryAdd(index, key, primaries);
            pages.Add(page);
        }
        return pages;
    }

    private static bool TryAdd(Dictionary<NodeId, KeyPage> open, int index, StorageKey key, ReadOnlySpan<NodeId> primaries)
    {
        foreach (var page in open.Values)
            if (page.TryAdd(index, key, primaries)) return true;
        return false;
    }
}
