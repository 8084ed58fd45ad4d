using Dynamo.Core.Buckets;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Links;

/// <summary>Three sites whose heartbeats arrive in any order, and may lose their responses.</summary>
public sealed class OptionLineageTests
{
    private static readonly string[] Names = ["east", "north", "west"];

    [Fact]
    public void Successive_changes_are_never_a_conflict()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var (random, sites) = (new Random(seed), Linked());
            var author = 0;
            for (var ttl = 9; ttl >= 5; ttl--)
            {
                var informed = Enumerable.Range(0, 3).Where(site => TtlOf(sites[site]) == TtlOf(sites[author])).ToArray();
                Change(sites, author = informed[random.Next(informed.Length)], ttl);
                Beat(sites, random, random.Next(4));
            }
            Beat(sites, random, 60);

            Assert.All(sites, site => Assert.Equal((seed, 5), (seed, TtlOf(site))));
            Assert.Empty(sites.SelectMany(OptionConflicts.Warnings));
        }
    }

    [Fact]
    public void A_concurrent_change_keeps_its_longer_ttl_against_a_higher_version()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var (random, sites) = (new Random(seed), Linked());
            Change(sites, 0, ttl: 7);
            Beat(sites, random, 60);
            Change(sites, 0, ttl: 9);
            foreach (var ttl in (int[])[6, 5]) Change(sites, 1 + (seed % 2), ttl);
            Beat(sites, random, 60);

            Assert.All(sites, site => Assert.Equal((seed, 9), (seed, TtlOf(site))));
            Assert.NotEmpty(sites.SelectMany(OptionConflicts.Warnings));
        }
    }

    private static long TtlOf(ClusterState site) => site.Links.Buckets.GetValueOrDefault("docs")?.TtlMs ?? 0;

    private static void Change(ClusterState[] sites, int site, long ttl) =>
        sites[site] = OptionConflicts.Publish(sites[site], Names[site], "docs", BucketOptions.Default with { TtlMs = ttl });

    private static void Beat(ClusterState[] sites, Random random, int count)
    {
        for (var beat = 0; beat < count; beat++)
        {
            var from = random.Next(3);
            var to = (from + random.Next(1, 3)) % 3;
            var heard = Linking.Heard(sites[to], Names[to], Names[from], sites[from].Links, sites[from].Site);
            sites[to] = Linking.Conform(heard, Names[to], BucketOptions.Default);
        }
    }

    private static ClusterState[] Linked()
    {
        var links = Names.Index().Aggregate(LinkState.Empty, (all, site) =>
            all.With(site.Item, new Datacenter(site.Index + 1, LinkStatus.Active, "east", new(1, []))));
        return [.. Names.Select(_ => ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V070)).With(links))];
    }
}
