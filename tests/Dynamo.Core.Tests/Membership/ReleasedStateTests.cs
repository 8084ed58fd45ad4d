using System.Security.Cryptography;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Nodes of two releases never agree if a state's bytes, hashes or merges differ between them.</summary>
public sealed class ReleasedStateTests
{
    // Computed by this test on the code of 0.15.0.
    private const string Checksum = "f31868dc585867f99da2f4fd6890c56e";

    [Fact]
    public void States_of_0_15_0_keep_their_bytes_hashes_differences_and_merges()
    {
        var (random, all) = (new Random(1), new ByteWriter());
        for (var i = 0; i < 500; i++)
        {
            var (one, other) = (Draw(random), Draw(random));
            var merged = one.Merge(other);
            var difference = GossipDigest.Difference(merged, GossipDigest.MarksOf(one), random.Next(400));
            foreach (var state in new[] { one, merged, difference })
            {
                StateCodec.Write(all, state);
                SectionCodec.WriteTrailer(all, state);
                all.Fixed64(GossipDigest.HashOf(state));
                // A difference may lack the header, and is no state that a node holds.
                all.Fixed32(state.Header.Level is null ? 0 : Placement.SettledId(state));
                foreach (var digest in GossipDigest.MarksOf(state).Parts) all.Fixed64(digest);
                all.Bool(state.Equals(one));
            }
        }

        Assert.Equal(Checksum, Convert.ToHexStringLower(SHA256.HashData(all.Written))[..32]);
    }

    private static ClusterState Draw(Random random)
    {
        var state = ClusterState.Empty.With(new ClusterHeader((FeatureLevel)random.Next(9, 11), random.Next(2)));
        for (var left = random.Next(20); left > 0; left--)
        {
            var (name, version, n) = (random.GetItems(["a", "B", "a b", "é"], 1)[0], random.Next(1, 4), random.Next(1, 4));
            var options = new BucketOptions(new(n, 1, 1), (ConflictMode)random.Next(2), 20, 1000 * random.Next(3));
            state = random.Next(12) switch
            {
                0 => state.With(new Member(new(name), new("localhost", n), version, MemberStatus.Up, "", 1)),
                1 => state.With(RingVersion.Founding(HashRing.Founding([new("a"), new("B")], 4, n))),
                2 => state.With(name, new BucketEntry(version, options)),
                3 => state.With(name, BucketMove.None.Covering(n, [version]).With(new(name), n)),
                4 => state.With(name, BucketMove.None with { Generation = version, N = n }),
                5 => state.With(name, new BucketState(Stale: new(version))),
                6 => state.With(name, new FeedSetting(version, options.TtlMs)),
                7 => state.Stage(new(name), (ChangeKind)n),
                8 => state.With(state.Links.With(name, new Revised<string>(version, [$"site{n}"]))),
                9 => state.With(state.Links.Sharing(name, options)),
                10 => state.With(state.Site.With((MarkKind)n, name, new SiteMark(version))),
                _ => state.With(state.Entries.With((EntryTag)n, name, new(version, new byte[n]))),
            };
        }
        return state;
    }
}
