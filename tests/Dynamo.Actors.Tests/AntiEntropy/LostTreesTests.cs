using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Tests.Storage;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.AntiEntropy;

public sealed class LostTreesTests : Akka.TestKit.Xunit2.TestKit, IClassFixture<Peers>
{
    private readonly Peers _peers;

    public LostTreesTests(Peers peers)
        : base(SkippingClock.Patient.WithFallback(Given.Remoting), NodePaths.SystemName)
    {
        _peers = peers;
        peers.FallSilent();
    }

    [Fact]
    public void A_comparison_fails_when_the_peer_loses_its_trees()
    {
        var engine = new MemoryEngine(new StoreId(1));
        var own = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var state = Given.State(Given.Member(Given.N1, new NodeAddress(own.Host, own.Port!.Value)), _peers[Given.N2].Member).WithRing(4);
        var settings = Given.Settings("dynamo { ring.partitions = 4, anti-entropy { interval = 60s, scan-pause = 1ms } }");
        var replica = Sys.StartReplica(engine);
        var actor = Sys.ActorOf(AntiEntropyActor.Props(settings, engine, replica, Given.Pace()));
        actor.Tell(new ViewChanged(new ClusterView(Given.N1, state, []), 1));
        var n2 = CreateTestProbe();
        _peers[Given.N2].Play(NodePaths.AntiEntropy, n2);
        this.AwaitTrees(actor);
        actor.Tell(new Reconcile(Given.N2, 0), TestActor);
        n2.ExpectMsg<TreeRoots>(Given.Long);
        n2.Reply(new TreeDifferences([0], []));
        // n2 restarts here and loses its trees.
        n2.ExpectMsg<TreeNodes>(Given.Long);
        n2.Reply(new TreeHashes([]));
        Assert.Equal(Comparison.Failed, ExpectMsg<Reconciled>(Given.Long).Result);
    }

    [Fact]
    public async Task Damaged_saved_trees_are_built_anew()
    {
        using var folder = new StoreFolder();
        using var engine = folder.Open();
        await engine.SaveTreesAsync(() => new TreeCheckpoint(0, new byte[] { 1, 2, 3 }));
        await Task.Yield();
        var settings = Given.Settings("dynamo { ring.partitions = 4, anti-entropy { interval = 60s, scan-pause = 1ms } }");
        var actor = Sys.ActorOf(AntiEntropyActor.Props(settings, engine, Sys.StartReplica(engine), Given.Pace()));
        this.AwaitTrees(actor);
        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor, Given.Long);
    }

    [Fact]
    public async Task Trees_for_another_number_of_partitions_include_what_is_written_meanwhile()
    {
        const int Keys = 2000, Partitions = 8;
        var engine = new MemoryEngine(new StoreId(1));
        await engine.WriteAsync([.. Enumerable.Range(0, Keys).Select(i => WriteOf(i, timestampMs: 1))]);
        var settings = Given.Settings("dynamo { ring.partitions = 4, anti-entropy { interval = 60s, scan-pause = 1ms, scan-batch = 50 } }");
        var actor = Sys.ActorOf(AntiEntropyActor.Props(settings, engine, Sys.StartReplica(engine), Given.Pace()));
        this.AwaitTrees(actor);
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            for (var i = 0; !stop.IsCancellationRequested; i++) await engine.WriteAsync([WriteOf(i % Keys, timestampMs: 2 + i)]);
        });
        actor.Tell(new ViewChanged(new ClusterView(Given.N1, Given.State(Given.Member(Given.N1, new NodeAddress("localhost", 1))).WithRing(Partitions), []), 1));
        this.AwaitTrees(actor, Partitions - 1, split: Partitions);
        await stop.CancelAsync();
        await writing;

        var expected = new Forest(Partitions);
        expected.Scanned([.. engine.Scan(new Token(0), new Token(ulong.MaxValue), null, Keys).Select(r => (r.Key, r.Record.Digest(r.Key)))]);
        for (var partition = 0; partition < Partitions; partition++)
        {
            actor.Tell(new SplitTreeRequest(Partitions, new TreeNodes(partition, 0, [0])), TestActor);
            Assert.Equal(expected.Children(partition, 0, 0), ExpectMsg<TreeHashes>(Given.Long).Hashes);
        }
    }

    [Fact]
    public async Task A_node_whose_trees_are_not_built_answers_with_no_hashes()
    {
        var engine = new MemoryEngine(new StoreId(1));
        await engine.WriteAsync([.. Enumerable.Range(0, 50).Select(i => new MergeIn(new RecordKey(StorageKey.Of($"k{i}")), Given.Value("x", 1), ConflictMode.Siblings))]);
        var settings = Given.Settings("dynamo { ring.partitions = 4, anti-entropy { interval = 60s, scan-pause = 60s, scan-batch = 1 } }");
        var replica = Sys.StartReplica(engine);
        var actor = Sys.ActorOf(AntiEntropyActor.Props(settings, engine, replica, Given.Pace()));
        actor.Tell(new TreeNodes(3, 0, [0]), TestActor);
        var hashes = ExpectMsg<TreeHashes>(Given.Long).Hashes;
        Assert.Empty(hashes);
    }

    private static Mint WriteOf(int key, long timestampMs) =>
        new(new RecordKey(StorageKey.Of($"k{key}")), new Write(CausalContext.Empty, new byte[1], IsTombstone: false, WriteId: 0, timestampMs), ConflictMode.LastWriteWins);
}
