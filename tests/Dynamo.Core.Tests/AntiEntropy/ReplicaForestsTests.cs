using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Tests.AntiEntropy;

public sealed class ReplicaForestsTests
{
    private static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3"), new("n4")];
    private static readonly HashRing Ring = HashRing.Founding(Nodes, 16, 4);
    private static readonly ClusterState State = ClusterState.Empty.With(RingVersion.Founding(Ring))
        .With("one", Bucket(1)).With("two", Bucket(2)).With("four", Bucket(4));

    private static readonly StorageKey[] Keys =
    [
        .. from bucket in new[] { "one", "two", "default", "four" }
           from i in Enumerable.Range(0, 50)
           let key = StorageKey.Of(bucket, [(byte)i])
           orderby key.Token
           select key,
    ];

    [Fact]
    public void Two_owners_differ_exactly_when_one_lacks_a_key_that_both_must_hold()
    {
        var (one, other) = (Built(Nodes[0]), ReplicaForests.Load(Built(Nodes[1]).Save(commit: 7)));
        Assert.NotEqual(one.All.RootOf(0), other.All.RootOf(0));
        Assert.Empty(Differing());
        foreach (var key in Keys.Where(key => Owns(Nodes[0], key)))
        {
            one.TryApply(RecordChange.Of(key, key.Token.Value));
            Assert.Equal(Owns(Nodes[1], key) ? [Ring.PartitionOf(key.Token)] : [], Differing());
            one.TryApply(RecordChange.Of(key, key.Token.Value));
        }

        int[] Differing()
        {
            var ours = one.SharedWith(Nodes[1], new ClusterView(Nodes[0], State, []));
            var theirs = other.SharedWith(Nodes[0], new ClusterView(Nodes[1], State, []));
            return [.. Enumerable.Range(0, 16).Where(partition => ours.RootOf(partition) != theirs.RootOf(partition))];
        }
    }

    [Fact]
    public void Only_a_change_of_n_needs_a_scan()
    {
        var forests = Built(Nodes[0]);
        Assert.Same(forests, forests.For(State.With("new", Bucket(3)), BucketOptions.Default));
        Assert.False(forests.For(State.With("one", Bucket(2) with { Version = 2 }), BucketOptions.Default).All.IsBuilt);
    }

    [Fact]
    public void A_new_n_reads_only_its_bucket_and_gives_the_trees_of_a_full_scan_despite_writes()
    {
        var (random, state) = (new Random(1), State);
        var digests = Keys.ToDictionary(key => key, key => key.Token.Value);
        var forests = FullScan();
        for (var version = 2; version < 22; version++)
        {
            var names = random.GetItems<string>(["one", "two", "four"], 2);
            foreach (var name in names) state = state.With(name, Bucket(random.Next(1, 6)) with { Version = version });
            forests = forests.For(state, BucketOptions.Default, keys: 1_000_000);
            var rowsRead = 0;
            while (forests.Move is { } move)
            {
                Assert.False(forests.All.IsBuilt);
                Write();
                var page = Page(Keys.Where(k => move.NextPage.Contains(k) && k.Encoded.StartsWith(move.Prefix)).Take(2));
                forests.Scanned(page, Write());
                rowsRead += page.Length;
            }

            Assert.InRange(rowsRead, 0, Keys.Count(key => names.Contains(key.Bucket)));
            Assert.Equal(FullScan().Save(0).Trees, forests.Save(0).Trees);
        }

        KeySummary[] Page(IEnumerable<StorageKey> keys) => [.. keys.Select(key => new KeySummary(key, digests[key], 1, 1))];

        List<RecordChange> Write()
        {
            var ahead = new List<RecordChange>();
            foreach (var key in random.GetItems(Keys, 20))
            {
                var change = RecordChange.Of(key, (ulong)random.NextInt64());
                digests[key] ^= change.Digests;
                if (!forests.TryApply(change)) ahead.Add(change);
            }
            return ahead;
        }

        ReplicaForests FullScan()
        {
            var built = new ReplicaForests(16, 3, []).For(state, BucketOptions.Default);
            built.Scanned(Page(Keys));
            built.Scanned([]);
            return built;
        }
    }

    private static BucketEntry Bucket(int n) => new(1, BucketOptions.Default with { Quorum = new QuorumRules(n, 1, 1) });

    private static bool Owns(NodeId node, StorageKey key) =>
        Ring.IsPrimary(node, Ring.PartitionOf(key.Token), State.ReplicasOf(key, BucketOptions.Default));

    private static ReplicaForests Built(NodeId node)
    {
        var forests = new ReplicaForests(16, 3, []).For(State, BucketOptions.Default);
        forests.Scanned([.. Keys.Where(key => Owns(node, key)).Select(key => new KeySummary(key, key.Token.Value, 1, 1))]);
        forests.Scanned([]);
        return forests;
    }
}
