using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Tests.Indexes;

public sealed class SliceTests
{
    private static readonly NodeId[] Nodes = [.. Enumerable.Range(1, 6).Select(i => new NodeId($"n{i}"))];
    private static readonly IndexCheckpoint Start = new("beginning", "1.0", KeysRead: 0) { Fill = 0 };
    private static readonly SliceSet Low = new(uint.MaxValue), High = new(~(ulong)uint.MaxValue);

    [Fact]
    public void Six_nodes_share_the_slices_and_a_dead_owner_leaves_its_own_to_their_standbys()
    {
        var (all, rest) = (new SliceOwners(Nodes, "orders"), new SliceOwners(Nodes[1..], "orders"));

        Assert.Equal(SliceSet.Total, Nodes.Sum(node => all.OwnedBy(node).Count));
        Assert.All(Nodes, node => Assert.InRange(all.OwnedBy(node).Count, 1, 0.3 * SliceSet.Total));
        Assert.All(Nodes[1..], node => Assert.Equal(
            all.OwnedBy(node).Union(Array.Find(all.BackedBy(node), of => of.Owner == Nodes[0]).Slices), rest.OwnedBy(node)));
    }

    [Fact]
    public void The_whole_checkpoint_is_ahead_of_no_slice_and_complete_only_if_all_are()
    {
        SliceProgress done = new(Low, Start.After(Cursor(9, 2), 5, isCaughtUp: true, nowMs: 7));
        SliceProgress building = new(High, Start.After(Cursor(3, 8), 5, isCaughtUp: false, nowMs: 7));

        Assert.Equal(building.Position with { Cursor = Cursor(3, 2) }, SliceProgress.Combine([done, building], Start));
        Assert.Equal(done.Position, SliceProgress.Combine([building, done with { Slices = SliceSet.All }], Start));
        Assert.Null(SliceProgress.Combine([done], Start));
        Assert.Null(SliceProgress.Combine([done, new(High, building.Position with { Build = 1 })], Start));
        Assert.Equal(Start, SliceProgress.Combine([done, new(High, Start)], Start));
    }

    private static string Cursor(params long[] commits) => new FeedCursor(
        1, 1, 1, 0, Nodes.Zip(commits).ToImmutableSortedDictionary(of => of.First, of => new FeedPosition(1, of.Second))).ToText();
}
