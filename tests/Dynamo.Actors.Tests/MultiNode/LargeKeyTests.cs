using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.MultiNode;

/// <summary>
/// A key whose siblings together outgrow one message (16 MiB): five nodes that were apart have each taken four blind puts of 1 MB. No node holds
/// more than it may; only together they do.
/// </summary>
[Trait("Level", "Gate")]
public sealed class LargeKeyTests : Akka.TestKit.Xunit2.TestKit
{
    private const int PutsPerNode = 4;
    private const int ValueBytes = 1_000_000;
    private static readonly StorageKey Key = StorageKey.Of("large");
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Replicas_agree_and_a_get_returns_every_sibling()
    {
        await using var cluster = await StartApartAsync();
        await using var dynamo = await cluster.ConnectAsync();
        await AwaitSiblingsAsync(cluster, PutsPerNode * cluster.Nodes.Count);
        var got = await dynamo.GetAsync("large");
        Assert.Equal(Enumerable.Range(1, PutsPerNode * cluster.Nodes.Count), got.Values.Select(v => (int)v.Span[0]).Order());
        Assert.All(got.Values, value => Assert.Equal(ValueBytes, value.Length));
    }

    [Fact]
    public async Task A_put_with_the_context_of_a_get_replaces_every_sibling()
    {
        await using var cluster = await StartApartAsync();
        await using var dynamo = await cluster.ConnectAsync();
        await AwaitSiblingsAsync(cluster, PutsPerNode * cluster.Nodes.Count);
        await dynamo.PutAsync("large", "one"u8.ToArray(), (await dynamo.GetAsync("large")).Context);
        Assert.Equal("one"u8.ToArray(), Assert.Single((await dynamo.GetAsync("large")).Values).ToArray());
        await AwaitSiblingsAsync(cluster, 1);
    }

    [Fact]
    public async Task A_delete_with_the_context_of_a_get_deletes_every_sibling()
    {
        await using var cluster = await StartApartAsync();
        await using var dynamo = await cluster.ConnectAsync();
        await AwaitSiblingsAsync(cluster, PutsPerNode * cluster.Nodes.Count);
        await dynamo.DeleteAsync("large", (await dynamo.GetAsync("large")).Context);
        Assert.False((await dynamo.GetAsync("large")).IsFound);
    }

    [Fact]
    public async Task Concurrent_overwrites_of_one_client_leave_one_value_and_a_replica_can_omit_it()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var dynamo = await cluster.ConnectAsync();
        var (all, node) = (new RequestSettings(W: 3, Timeout: Limit), cluster.Nodes[0]);
        await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => dynamo.OverwriteAsync("large", new byte[100_000], all)));
        var held = cluster.EngineOf(node).Read(new RecordKey(Key)).Versions;
        Assert.Equal(100_000, held.ValueBytes);

        var replica = NodePaths.Of(cluster.SystemOf(cluster.Nodes[1]), node, cluster.AddressOf(node), NodePaths.Replica);
        var read = await replica.Ask<ReadAnswers>(
            new ReadBatch([new(Key, null, DigestOnly: false) { OmitsValues = true }]), Limit);
        Assert.Equal((held, 0), (read.Answers[0].Set, read.Answers[0].Set!.ValueBytes));
    }

    /// <summary>Read repair alone, with neither hints nor anti-entropy to help.</summary>
    [Fact]
    public async Task A_get_repairs_the_replicas_that_lag()
    {
        await using var cluster = await StartApartAsync("dynamo { anti-entropy.interval = 1m, hints.interval = 1m }");
        await using var dynamo = await cluster.ConnectAsync();
        var held = Primaries(cluster).SelectMany(DotsAt).ToHashSet();
        await AwaitAssertAsync(
            async () =>
            {
                await dynamo.GetAsync("large", new RequestSettings(R: 3, Timeout: Limit));
                // A handoff that was due at startup may add the hints' siblings.
                Assert.All(Primaries(cluster), n => Assert.Superset(held, DotsAt(n).ToHashSet()));
            },
            Limit, Given.Often);

        IEnumerable<Dot> DotsAt(NodeId node) => cluster.EngineOf(node).Read(new RecordKey(Key)).Versions.Siblings.Select(s => s.Dot);
    }

    private static NodeId[] Primaries(TestCluster cluster) => cluster.Ring.Primaries(cluster.Ring.PartitionOf(Key.Token), 3).ToArray();

    private async Task<TestCluster> StartApartAsync(string hocon = "")
    {
        var cluster = await TestCluster.StartAsync(5, new() { Hocon = hocon });
        var (primaries, number) = (Primaries(cluster), 0);
        foreach (var node in cluster.Nodes)
        {
            var record = new RecordKey(Key, primaries.Contains(node) ? null : primaries[0]);
            for (var put = 0; put < PutsPerNode; put++)
            {
                var value = new byte[ValueBytes];
                value[0] = (byte)++number;
                await cluster.EngineOf(node).WriteAsync([new Mint(record, new Write(CausalContext.Empty, value, IsTombstone: false, (ulong)number, TimestampMs: 0), ConflictMode.Siblings)]);
            }
        }
        return cluster;
    }

    private Task AwaitSiblingsAsync(TestCluster cluster, int siblings) => AwaitAssertAsync(
        () =>
        {
            Assert.All(Primaries(cluster), n => Assert.Equal(siblings, cluster.EngineOf(n).Read(new RecordKey(Key)).Versions.Siblings.Length));
            Assert.Equal(0, cluster.Nodes.Sum(n => cluster.EngineOf(n).Figures.Hints));
        },
        Limit, Given.Often);
}
