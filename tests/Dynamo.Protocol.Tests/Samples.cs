using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using Dynamo.Core.Access;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Feeds;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Links;
using Dynamo.Core.Listing;
using Dynamo.Core.Measurement;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol.Tests;

/// <summary>Messages of every kind that crosses the wire, with plain and extreme values.</summary>
internal static class Samples
{
    private const ulong Store = 0x0102030405060708;
    private static readonly NodeId N1 = new("n1");
    private static readonly NodeId N2 = new("n2");
    private static readonly Origin Speaker = new("dynamo", N1, 128, 2, 0x1122334455667788);
    private static readonly StorageKey Cart = StorageKey.Of("cart");
    private static readonly StorageKey Item = Cart.WithSortKey("s"u8);
    private static readonly Dot First = new(new Tenure(new StoreId(Store), 1), 1);
    private static readonly Dot Far = new(new Tenure(new StoreId(ulong.MaxValue), long.MaxValue), long.MaxValue);

    private static readonly VersionSet Apple = new(CausalContext.Empty.With(First), [new Sibling(First, "apple"u8.ToArray(), false, 0, 0)]);

    private static readonly VersionSet TwoSiblings = new(
        CausalContext.Of([First], [new DotRun(Far.Tenure, Far.Count, Far.Count)]),
        [new Sibling(First, default, true, 9, 0), new Sibling(Far, new byte[] { 0, 255 }, false, ulong.MaxValue, 1_700_000_000_000)]);

    private static readonly Member Member1 = new(N1, new NodeAddress("127.0.0.1", 7100), 1, MemberStatus.Up, "", 1);
    private static readonly Member Member2 = new(N2, new NodeAddress("::1", 65535), long.MaxValue, MemberStatus.Removed, "rack", 1000);

    private static readonly ClusterState State = ClusterState.Empty.With(Member1).With(Member2)
        .With(new RingVersion(HashRing.Founding([N1], 4, 3), new HashRing(2, HashRing.Founding([N1, N2], 4, 1).Owners), 7,
            ImmutableSortedDictionary<NodeId, MemberStatus>.Empty.Add(N1, MemberStatus.Up).Add(N2, MemberStatus.Removed)).With(N2, 3))
        .With("logs", new BucketEntry(2, new BucketOptions(new QuorumRules(5, 1, 3, 1, 2, 3), ConflictMode.LastWriteWins, 20)));

    private static readonly LinkState Links = LinkState.Empty
        .With("east", new Datacenter(7, LinkStatus.Active, "east", new(1, [new NodeAddress("a", 1)])))
        .With("logs", new SharedOptions(2, ConflictMode.LastWriteWins, 1000)).With("logs", new Revised<string>(1, ["east"]));

    private static readonly SiteFacts Facts =
        new([new("k", "v")]) { IsHeld = true, Seeding = ["a"], Lost = ["b"], Refusal = "c", Obstacle = "d" };

    private static readonly SiteState Marks = SiteState.Empty
        .With(MarkKind.Fill, "a", new SiteMark(2, MarkStage.Lost) { Names = ["e"] })
        .With(MarkKind.Change, "b", new SiteMark(3) { Options = new(3, ConflictMode.LastWriteWins, 4) });

    private static readonly SiteState Lineages = SiteState.Empty.With(
        MarkKind.Lineage, "b", new SiteMark(3) { Options = new(3, default, 4), Past = new SiteMark(0).Past.Add("e", 3) });

    private static readonly LinkProgress Progress = new("west", 9)
    {
        Failure = "cut",
        JournalFrom = new(1),
        ShippedTo = new(2),
        Proof = new(new(3), PartitionSet.Of([5])),
        Sent = new(new(-4), 5),
        BacklogBytes = 6,
    };

    // The example of the W3C's recommendation.
    private static readonly TraceParent Trace = new(ActivityTraceId.CreateFromString("4bf92f3577b34da6a3ce929d0e0e4736"), ActivitySpanId.CreateFromString("00f067aa0ba902b7"));

    private static readonly PutRequest Put = new(2, Cart, default, "apple"u8.ToArray(), false, 0x1122334455667788, QuorumOverrides.None, 3000);

    /// <summary>By the name that identifies their golden bytes.</summary>
    public static IReadOnlyDictionary<string, IWireMessage> All { get; } = new Dictionary<string, IWireMessage>
    {
        ["get"] = new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000)]),
        ["get, traced"] = new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000) { Trace = Trace }]),
        ["get, all said"] = new ClientBatch([new GetRequest(long.MaxValue, StorageKey.Of("logs", [0, 255]), new QuorumOverrides(3, 2, 1, 0, null, 16), 1) { WantsMetadata = true }]),
        ["put"] = new ClientBatch([new PutRequest(2, Cart, default, "apple"u8.ToArray(), false, 0x1122334455667788, QuorumOverrides.None, 3000)]),
        ["put of nothing"] = new ClientBatch([new PutRequest(3, Cart, new byte[] { 1, 2 }, default, false, 1, QuorumOverrides.None, 0)]),
        ["delete"] = new ClientBatch([new PutRequest(4, Cart, new byte[] { 1, 2 }, default, true, 1, QuorumOverrides.None, 0, true)]),
        ["no requests"] = new ClientBatch([]),
        ["two requests"] = new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 1), new GetRequest(2, StorageKey.Of("ü"), QuorumOverrides.None, 1)]),
        ["got"] = new ClientReplies([new GetReply(1, [Bytes("apple"), Bytes("")], new byte[] { 1 }, 2)], 0xAABBCCDDEEFF0011),
        ["got, more follow"] = new ClientReplies([new GetReply(1, [Bytes("apple")], new byte[] { 1 }, 2, HasMore: true)], 0xAABBCCDDEEFF0011),
        ["put with content"] = new ClientBatch(
            [Put with { Context = new byte[] { 1, 2 }, Content = ContentHeaders.Of("a/b", "br") }]),
        ["put with content, never expires"] = new ClientBatch(
            [Put with { Terms = new PutTerms(TtlMs: 0), Content = ContentHeaders.Of("a/b", null) }]),
        ["got with metadata"] = new ClientReplies(
            [new GetReply(1, [Bytes("a")], default, 2) { Metadata = new([new(ContentHeaders.Of("a/b", "br"), 5)], 7) }], 0),
        ["got nothing"] = new ClientReplies([new GetReply(1, [], default, 0)], 0),
        ["stored"] = new ClientReplies([new PutReply(2, new byte[] { 1, 2 }, 2, [new ReceiptLine(N1, null, true), new ReceiptLine(N2, new NodeId("n3"), false)])], 5),
        ["failed"] = new ClientReplies([new RequestFailed(300, FailureKind.QuorumNotMet, "1 of the 2 needed answered", 2, 1)], 5),
        ["failed with a code"] = new ClientReplies([RequestFailed.Of(1, new("a", "b", "c", "d"))], 5),
        ["failed before the write"] = new ClientReplies(
            [new RequestFailed(1, FailureKind.QuorumNotMet, "a", 2, 1) { IsBeforeWrite = true }], 5),
        ["not stored"] = new ClientReplies([new RequestFailed(1, FailureKind.NotStored, "full")], 5),
        ["put, kept for a minute"] = new ClientBatch([Put with { Terms = new PutTerms(TtlMs: 60_000) }]),
        ["put that extends the expiry"] = new ClientBatch(
            [Put with { Terms = new PutTerms(PutCondition.IfContext) { Expiry = ExpiryRule.Extend } }]),
        ["delete of a whole data type"] = new ClientBatch(
            [Put with { Value = default, IsDelete = true, Context = new byte[] { 1, 2 }, Terms = new PutTerms { RemovesData = true } }]),
        ["put if absent"] = new ClientBatch([Put with { Terms = new PutTerms(PutCondition.IfAbsent) }]),
        ["delete if unchanged"] = new ClientBatch([Put with { Value = default, IsDelete = true, Context = new byte[] { 1, 2 }, Terms = new PutTerms(PutCondition.IfContext) }]),
        ["increment"] = new ClientBatch([Update(new DataOperation.Add(-300))]),
        ["increment, sent again"] = new ClientBatch([Put with { Value = default, Terms = new PutTerms(Operation: new DataOperation.Add(1), IsAgain: true) }]),
        ["change of a set"] = new ClientBatch([Update(new DataOperation.Change([ByteString.Of("a"), ByteString.Of("")], [ByteString.Of("b")]))]),
        ["assignment"] = new ClientBatch([Update(new DataOperation.Assign("Ada"u8.ToArray()))]),
        ["switch"] = new ClientBatch([Update(new DataOperation.Switch(true))]),
        ["change of a map"] = new ClientBatch(
        [
            Update(new DataOperation.Fields([new FieldUpdate(new Field("visits", DataKind.Counter), new DataOperation.Add(1))], [new Field("ü", DataKind.Flag)])),
        ]),
        ["get of the context"] =
            new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000) { IsContextOnly = true }]),
        ["get of a queried item"] =
            new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000) { IsQueried = true }]),
        ["read without values"] = new ReadBatch([new ReadItem(Cart, null, false) { OmitsValues = true }]),
        ["list all buckets"] = new ClientBatch(
            [new ListRequest(7, ListPlace.Start, "", default, 1000, QuorumOverrides.None, 3000) { SpansBuckets = true }]),
        ["keys of all buckets"] = new KeysRequest(new Token(0), new Token(0), Cart, "", default, 1) { SpansBuckets = true },
        ["list"] = new ClientBatch([new ListRequest(7, ListPlace.Start, "logs", default, 1000, QuorumOverrides.None, 3000)]),
        ["list, the next page"] = new ClientBatch([new ListRequest(7, new ListPlace(new Token(ulong.MaxValue), Cart), "", "pre"u8.ToArray(), 1, new QuorumOverrides(R: 1), 1)]),
        ["got data"] = new ClientReplies(
        [
            new GetReply(1, [Bytes("apple")], new byte[] { 1 }, 2)
            {
                Data =
                [
                    new DataView.Counter(-300), new DataView.Set([ByteString.Of("a"), ByteString.Of("b")]), new DataView.Register(Bytes("Ada")), new DataView.Register(null),
                    new DataView.Flag(true), new DataView.Map([(new Field("visits", DataKind.Counter), new DataView.Counter(1))]),
                ],
            },
        ], 5),
        ["counted"] = new ClientReplies([new PutReply(2, new byte[] { 1, 2 }, 2, [new ReceiptLine(N1, null, true)]) { Counter = -300 }], 5),
        ["stored on a condition"] = new ClientReplies([new PutReply(2, default, 1, [new ReceiptLine(N1, null, true)]) { Check = new ConditionCheck(N1, true, 2) }], 5),
        ["condition failed"] = new ClientReplies([new RequestFailed(1, FailureKind.ConditionFailed, "the key has a value") { Context = new byte[] { 1, 2 } }], 5),
        ["operation failed"] = new ClientReplies([new RequestFailed(1, FailureKind.OperationFailed, "no counter")], 5),
        ["listed"] = new ClientReplies([new ListReply(1, [Cart, StorageKey.Of("logs", [0, 255])], new ListPlace(new Token(1), Cart))], 5),
        ["listed, the last page"] = new ClientReplies([new ListReply(1, [], null)], 5),
        ["keys request"] = new KeysRequest(new Token(1), new Token(ulong.MaxValue), null, "logs", "pre"u8.ToArray(), 1000),
        ["keys request, the next page"] = new KeysRequest(new Token(0), new Token(0), Cart, "", default, 1),
        ["keys page"] = new KeysPage(new ReplicaPage([new ListedKey(Cart, 7, true), new ListedKey(StorageKey.Of("logs", [0, 255]), ulong.MaxValue, false)], Cart, IsEnd: false)),
        ["keys page, the last"] = new KeysPage(new ReplicaPage([], null, IsEnd: true)),
        ["read answers, one that expires and one of a data type"] = new ReadAnswers(
        [
            new ReadAnswer(new VersionSet(Apple.Clock, [new Sibling(First, "apple"u8.ToArray(), false, 0, 0, ExpiresMs: 1_700_000_000_000)]), 0),
            new ReadAnswer(new VersionSet(Apple.Clock, [new Sibling(First, DataValue.Empty(DataKind.Counter).Apply(new DataOperation.Add(5), new DataWrite(First, 9, 0)).Apply(new DataOperation.Add(6), new DataWrite(First, 10, 0, IsAgain: true)).Encoded(), false, 9, 0, IsTyped: true)]), 0),
        ]),
        ["reads"] = new ReadBatch([new ReadItem(Cart, null, false), new ReadItem(Cart, N2, true)]),
        ["reads, traced"] = new ReadBatch([new ReadItem(Cart, null, false) { Trace = Trace }, new ReadItem(Cart, N2, true) { Trace = Trace }]),
        ["write, traced"] = new WriteBatch([new WriteItem(Cart, Apple, null, ConflictMode.Siblings, WriteCause.Hint) { Trace = Trace }]),
        ["read answers"] = new ReadAnswers([new ReadAnswer(Apple, 0), new ReadAnswer(null, ulong.MaxValue), new ReadAnswer(VersionSet.Empty, 0)]),
        ["read answers, one failed"] = new ReadAnswers([ReadAnswer.Failed, new ReadAnswer(VersionSet.Empty, 0)]),
        ["slice request"] = new SliceRequest(Cart, null, null),
        ["slice request, the next"] = new SliceRequest(Cart, N2, new Dot(new Tenure(new StoreId(0xABCDEF), 2), 3)),
        ["slice"] = new SetSlice(TwoSiblings, new Dot(new Tenure(new StoreId(0xABCDEF), 2), 3)),
        ["slice, the last"] = new SetSlice(Apple, null),
        ["slice of a damaged record"] = new SetSlice(null, null),
        ["ordinary puts"] = new WriteBatch([new WriteItem(Cart, Apple, null, ConflictMode.Siblings, WriteCause.Put), new WriteItem(Cart, Apple, null, ConflictMode.Siblings, WriteCause.Put)]),
        ["writes"] = new WriteBatch([new WriteItem(Cart, Apple, null, ConflictMode.Siblings, WriteCause.Put), new WriteItem(Cart, TwoSiblings, N2, ConflictMode.LastWriteWins, WriteCause.AntiEntropy)]),
        ["write answers"] = new WriteAnswers([WriteOutcome.Stored, WriteOutcome.Synced, WriteOutcome.Refused]),
        ["write answers, one kept another"] = new WriteAnswers([WriteOutcome.Stored, WriteOutcome.Synced], [new KeptWrite(1, 1_700_000_000_000)]),
        ["key states request"] = new KeyStatesRequest([Cart, StorageKey.Of("logs", [0])]),
        ["key states"] = new KeyStates([new KeyState(0, false), new KeyState(ulong.MaxValue, true)]),
        ["reap"] = new ReapBatch([new KeySet(Cart, Apple)]),
        ["heartbeat"] = new Heartbeat(Speaker),
        ["syn"] = new GossipSyn(Speaker, 0x0102030405060708, [], [new AgreedSetting("a", "1"), new AgreedSetting("ü", "")]),
        ["syn, one suspected"] = new GossipSyn(Speaker, 0, [new Suspicion(N2, long.MaxValue, N1)], [], 1_700_000_000_000),
        ["ack"] = new GossipAck(Speaker, []),
        ["ack, two suspected"] = new GossipAck(Speaker, [new Suspicion(N2, 1, N1), new Suspicion(N1, 0, N2)], new ClockReading(1, 1_700_000_000_000)),
        ["marks"] = new GossipMarks(Speaker, new StateMarks([1, 2, 3], [new MemberMark(N1, 1), new MemberMark(N2, ulong.MaxValue)], null, null), []),
        ["marks, of some"] = new GossipMarks(Speaker, new StateMarks([], [], N1, N2), [new Suspicion(N2, 1, N1)], new ClockReading(1, -1)),
        ["delta"] = new GossipDelta(Speaker, State, new StateMarks([1], [new MemberMark(N1, 1)], N1, null)),
        ["delta of nothing"] = new GossipDelta(Speaker, ClusterState.Empty, null),
        ["refused"] = new GossipRefused(N1, Refusal.OtherCluster, "its cluster is 'ü'"),
        ["gone"] = new GossipRefused(N1, Refusal.Gone, "node n3 was removed"),
        ["name taken"] = new GossipRefused(N1, Refusal.NameTaken, "another", new NameHolder(new NodeAddress("::1", 7105), 300, NameClaim.Member)),
        ["covered write"] = new WriteAnswers([WriteOutcome.Synced], [new(0, 9, IsCovered: true)]),
        ["name conflict"] = new NameConflict(Speaker, N2, new NodeAddress("127.0.0.1", 7100), new NodeAddress("::1", 7105)),
        ["spread-suspicions"] = new SpreadSuspicions(Speaker, [new Suspicion(N2, 1, N1)]),
        ["ping"] = new Ping(Speaker, 300),
        ["pong"] = new Pong(Speaker, 300),
        ["ping request"] = new PingRequest(Speaker, N2, 300, 500),
        ["ping report"] = new PingReport(Speaker, 300, true),
        ["roots"] = new TreeRoots(N1, 3, [new PartitionRoot(0, 0), new PartitionRoot(4095, ulong.MaxValue)]),
        ["differences"] = new TreeDifferences([0, 4095], [7]),
        ["tree nodes"] = new TreeNodes(255, 2, [0, 255]),
        ["tree hashes"] = new TreeHashes([0, 1, ulong.MaxValue]),
        ["leaf keys"] = new LeafKeys(255, [0, 4095]),
        ["exchange query"] = ExchangeQuery.Instance,
        ["exchange report"] = new ExchangeReport(N2, true, 300),
        ["key digests"] = new KeyDigests([new KeyDigest(Cart, 0x0102030405060708)], 3),
        ["directory request"] = new DirectoryRequest(0x0102030405060708),
        ["directory"] = new ClusterDirectory("dynamo", N1, State, 1, [N2], BucketOptions.Default, new RequestLimits(1024, 1 << 20)),
        ["directory in memory"] =
            new ClusterDirectory("dynamo", N1, State, 1, [], BucketOptions.Default, new(1024, 1 << 20)) { IsInMemory = true },
        ["directory with a move"] =
            new ClusterDirectory("dynamo", N1, State, 1, [], BucketOptions.Default, new(1024, 1 << 20)) { MovingBuckets = ["logs"] },
        ["directory unchanged"] = new DirectoryUnchanged([N1, N2]),
        ["status request"] = StatusRequest.Instance,
        ["status"] = new NodeStatus(N1, "0.1.0", 4711, 60_000, "sqlite", 1, 5, 0x0102030405060708, [N2], 10, 1000, 3, 0.5, 12.25, true),
        ["status, troubled"] = new NodeStatus(N1, "", 0, 0, "memory", 0, 0, 0, [], 0, 0, 0, 0, 0, false, -3_600_000, true, "full") { Warnings = ["ü", ""] },
        ["status, with requests"] = new NodeStatus(N1, "", 0, 0, "", 0, 0, 0, [], 0, 0, 0, 0, 0, false) { Requests = new RequestFigures(300, 2, 1, [.. Enumerable.Range(0, 42)]), Http = "http://h:80" },
        ["explain"] = new ExplainRequest(Cart),
        ["key report"] = new KeyReport(
            N1, "{0000000000000001.1:1}", 0x0102030405060708, [new SiblingReport("0000000000000001.1:1", true, 0)], [N2], 1234, WriteCause.ReadRepair),
        ["key report of nothing"] = new KeyReport(N1, "", 0, [], [], -1, WriteCause.Put),
        ["scan"] = new ScanRequest(new Token(0), new Token(ulong.MaxValue), null, 2000),
        ["scan after"] = new ScanRequest(new Token(1), new Token(2), Cart, 1),
        ["scan page"] = new ScanPage([new KeyDigest(Cart, 1)], true),
        ["bucket set"] = new BucketSet("logs", 2),
        ["introduce"] = new Introduce(new NodeAddress("::1", 7105)),
        ["reach request"] = new ReachRequest(N2, new NodeAddress("::1", 7105), 5000),
        ["refusal query"] = new RefusalQuery(N2, new NodeAddress("::1", 7105)),
        ["refusal report"] = new RefusalReport("a"),
        ["reach report"] = new ReachReport(true),
        ["stage"] = new StageChange(N1, ChangeKind.Leave, null),
        ["stage replace"] = new StageChange(N1, ChangeKind.Replace, N2),
        ["clear"] = ClearChanges.Instance,
        ["commit"] = new CommitPlan(3, 0x0102030405060708),
        ["accepted"] = new ChangeAccepted(2, 3),
        ["transfers request"] = new TransfersRequest(0),
        ["transfers request, more"] = new TransfersRequest(300),
        ["transfers"] = new TransferReports([
            new TransferReport(7, N1, N2, 100, 10_000, 2000, 0.5, 5000, ""), new TransferReport(4095, null, null, 0, 0, 0, 0, 0, "node n3 has not heard of the plan")]),
        ["chunk request"] = new ChunkRequest(7, null, 256 << 10),
        ["chunk request after"] = new ChunkRequest(7, Cart, 1),
        ["chunk"] = new TransferChunk([new KeySet(Cart, Apple)], true),
        ["drain"] = new DrainRequest(true),
        ["drain state"] = new DrainState(true, 2, 300),
        ["gaps request"] = GapsRequest.Instance,
        ["gaps"] = new GapsReport(new StoreId(7), Core.Storage.StoreGaps.None.Open(new Token(1), new Token(2))),
        ["items request"] =
            new ItemsRequest(Item, new SortRange([1], [2], IsDescending: true), 20, WantsSets: true) { AllowsStale = true },
        ["items page"] = new ItemsPage(new(new([new(Item, 7, true), new(Item, 8, false)], Item, false), [Apple, null]), true),
        ["forwarded get"] = new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000, IsForwarded: true)]),
        ["get that requires linearizable"] =
            new ClientBatch([new GetRequest(1, Cart, QuorumOverrides.None, 3000) { RequiresLinearizable = true }]),
        ["steps"] = new StepBatch(
        [
            new(Cart, RoundStep.Promise, Ballots.Promise(7), new(2, 9, 3), StoresValue: true, KnownDigest: 5),
            new(Cart, RoundStep.Accept, Ballots.Proposal(7, Apple), new(2, 9, 3), StoresValue: false, KnownDigest: 0),
        ]),
        ["votes"] = new Votes(
            [Vote.Abstention, new(VoteKind.Outbid, Promised: 8), new(VoteKind.Counts, Ballots.Commit(7, Apple)), Vote.Withheld]),
        ["adopt"] = new AdoptRequest(1, Cart, Apple, 3000, IsForwarded: true),
        ["switch linearizable"] = new SwitchLinearizable("b", Linearizability.TurningOn, 300),
        ["held keys request"] = new HeldKeysRequest("b", Cart, HeldKeysPurpose.Drop),
        ["held keys"] = new HeldKeys([Cart], Cart),
        ["take linearizable snapshot"] = new TakeSnapshot(1, 16),
        ["query"] = new ClientBatch(
            [new QueryRequest(1, Item, SortRange.All, 20, QuorumOverrides.None, 0) { Stale = StaleReads.Allowed }]),
        ["queried"] = new ClientReplies(
            [new QueryReply(1, [new("a"u8.ToArray(), new(0, ["v"u8.ToArray()], default, 2)), new("b"u8.ToArray(), null)],
                "c"u8.ToArray(), 2)], 0),
        ["count"] = new ClientBatch(
            [new QueryRequest(1, Item, SortRange.All, 20, QuorumOverrides.None, 0) { WantsTally = true, IsCount = true }]),
        ["tally"] = new ClientReplies([new QueryReply(1, [], "b"u8.ToArray(), 2) { Tally = new(9, 8) }], 7),
        ["page claims"] = new ProofBatch(
        [
            new ItemsClaim(Item, new SortRange([1], [2], IsDescending: true), 20, new(7, 8)),
            new KeysClaim(new(new(1), new(2), Item, "carts", new byte[] { 3 }, 21) { IsItemsOnly = true }, Item, 20, new(7, 8)),
        ]),
        ["list of records"] =
            new ClientBatch([new ListRequest(1, default, "b", default, 20, QuorumOverrides.None, 0) { Content = ListContent.Records }]),
        ["listed records"] = new ClientReplies([new ListReply(1, [Item], null) { Gots = [null] }], 7),
        ["page verdicts"] = new ProofVerdicts([ProofVerdict.Equal, ProofVerdict.Differs, ProofVerdict.Abstains]),
        ["get page"] = new ClientBatch([new GetPageRequest(1, [Cart, Item], QuorumOverrides.None, 0) { IsContextOnly = true }]),
        ["put page"] = new ClientBatch([new PutPageRequest(
            1, [new(Cart, new byte[] { 3 }, "v"u8.ToArray(), false) { TtlMs = 5 }, new(Item, default, default, true)], 9,
            QuorumOverrides.None, 0)]),
        ["got page"] = new ClientReplies([new GetPageReply(1, [new(0, ["v"u8.ToArray()], default, 2), null])], 7),
        ["stored page"] = new ClientReplies([new PutPageReply(1, [true, false])], 7),
        ["list with items"] =
            new ClientBatch([new ListRequest(1, default, "b", default, 1, QuorumOverrides.None, 0)]),
        ["leaf keys after a cut"] = new LeafKeys(1, [2]) { After = Item },
        ["key digests with a cut"] = new KeyDigests([new(Item, 7)], 0) { CutAt = Item },
        ["snapshot with items"] = new SnapshotState(new StoreId(7), 1, [], 0) { HasItems = true },
        ["commit note"] = new CommitNote(N1, new StoreId(7), new StoreId(8), 300),
        ["commit noted"] = new CommitNoted(300),
        ["patch of fields"] = new PatchBucket(new BucketPatch("b") { IfVersion = 3, Sites = ["east"] }.With(BucketOption.Feed, 7)),
        ["patch of an index"] = new PatchBucket(new BucketPatch("b") { Index = ("i", "j") }),
        ["slice poll"] = new SlicePoll(new(N1, "b", default, null) { WaitMs = 9 }, new(5)),
        ["slices catch-up"] = new SlicesCatchUp("b", "n", "@1-2"),
        ["slices caught up"] = new SlicesCaughtUp(new Core.Feeds.SliceSet(5)),
        ["slices request"] = new SlicesRequest(["b"]),
        ["slices report"] = new SlicesReport([new("b", "n", "@1-2", new(5), new("c", "1.0", 3, 4) { Fill = 5, Build = 6 }, 7, 8, true, "f")]),
        ["followers request"] = FollowersRequest.Instance,
        ["followers report"] = new FollowersReport([new("b", "n", 2, Core.Indexes.IndexState.Current, 0, 3, 4, "f")]),
        ["bucket states request"] = new BucketStatesRequest(["b"]),
        ["bucket states"] = new BucketStates(
            [new("b", new(2, BucketOptions.Default), new(1), new(7, 60_000), new(4, ["east"]), BucketMove.None.Covering(3, [1]))]),
        ["stop lease query"] = new StopLeaseRequest(null),
        ["stop lease request"] = new StopLeaseRequest(new(new("n1"), Attempt: 7, Run: 4, DurationMs: 300)),
        ["stop leases"] = new StopLeases(Run: 3, UptimeMs: 9, [new(new("n1"), Attempt: 7, Run: 4, DurationMs: 300, AgeMs: 5)]),
        ["change grants"] =
            new ChangeGrants(new([new("token:a", AccessRight.Write, "b", GrantScope.Prefix)], DeniesByDefault: true)),
        ["enforcement query"] = new EnforcementQuery(),
        ["enforcement"] = new Enforcement(0x0707070707070707, ["w"]),
        ["audit note"] = new AuditNote("c", "o", ["b"]),
        ["acknowledged"] = new Acknowledged(),
        ["saved directory"] = new SavedDirectoryRequest(),
        ["top request"] = new TopRequest(),
        ["top report"] = new TopReport(new([new(Cart, 3)], [], [new(Cart, 4)], [], [new("b", 5)], [new("c", 6)], [])),
        ["read answers of a full node"] = new ReadAnswers([ReadAnswer.Failed]) { RefusesWrites = true },
        ["keys page of a full node"] = new KeysPage(new([], null, true)) { RefusesWrites = true },
        ["keys request, stale"] = new KeysRequest(default, default, null, "", default, 1) { AllowsStale = true },
        ["get, stale"] =
            new ClientBatch([new GetRequest(1, StorageKey.Of("cart"), QuorumOverrides.None, 0) { Stale = StaleReads.Allowed }]),
        ["got, stale"] = new ClientReplies([new GetReply(1, [], default, 1) { MayBeStale = true }], 0),
        ["accept losses"] = AcceptLosses.Instance,
        ["stamped request"] = new SliceRequest(Cart, null, null) { Stamp = new(7, 300) },
        ["incomplete write"] = new WriteAnswers([WriteOutcome.Synced]) { IsIncomplete = true },
        ["serial query"] = new SerialQuery(1, 3, 2),
        ["registers query"] = new RegistersQuery(1),
        ["registers offer"] = new RegistersOffer([new("b", "n", new(2, "1"))]),
        ["set-aside order"] = new SetAsideOrder(Restores: true, "b", Cart),
        ["set-aside page"] = new SetAsidePage(2, null),
        ["forced discard"] = new ForcedDiscard("b", Cart),
        ["set-aside query"] = new SetAsideQuery("b", Cart),
        ["set-aside counts"] = new SetAsideCounts([new("b", 3, 2)], null),
        ["losses accepted"] = new LossesAccepted(3),
        ["upkeep"] = new UpkeepRequest(Compact: true, MoveRate: 300),
        ["upkeep state"] = new UpkeepState(5, 300, IsCompacting: true, 2, "no"),
        ["hint keys request"] = new HintKeysRequest(N2, "b", null),
        ["hint keys"] = new HintKeys([new(StorageKey.Of("b", "k"u8), new byte[] { 7 })], null),
        ["bucket sizes request"] = new BucketSizesRequest("a"),
        ["bucket sizes"] = new BucketSizesPage([new("b", 2, 300)]),
        ["hints request"] = HintsRequest.Instance,
        ["hints"] = new HintsHeld([new HintsFor(N2, 300)]),
        ["hold reaping"] = new HoldReaping(7, IsRenewal: true),
        ["reaping held"] = new ReapingHeld(5, 1),
        ["log keys"] = new LogKeys(7),
        ["keys logged"] = new KeysLogged(new(7, 300)),
        ["take point"] = new TakePoint(8, new(7, 300)),
        ["changed keys request"] = new ChangedKeysRequest(8, 2),
        ["changed keys"] = new ChangedKeys([Cart]),
        ["point records request"] = new PointRecordsRequest(8, [Cart], default),
        ["last point"] = new LastPoint(100),
        ["snapshot query"] = new SnapshotQuery(ulong.MaxValue),
        ["snapshot under way"] = new SnapshotState(new StoreId(Store), 0.5, [], 0),
        ["snapshot"] = new SnapshotState(new StoreId(Store), 1, [new PartDigest(0, "00ff", 1, 300), new PartDigest(4095, "ff", long.MaxValue, 1)], 2),
        ["snapshot records request"] = new SnapshotRecordsRequest(7, 4095, default),
        ["hint records request"] = new HintRecordsRequest(N2, new BackupPlace(Cart, StorageKey.Of("logs", [0]), First)),
        ["records page"] = new RecordsPage(new BackupPage(new byte[] { 1, 2 }, 1, new BackupPlace(Cart))),
        ["records page, the last"] = new RecordsPage(new BackupPage(default, 0, null)),
        ["drop snapshot"] = new DropSnapshot(7),
        ["coverage query"] = new CoverageQuery(7),
        ["snapshot coverage"] = new SnapshotCoverage(new(PartitionSet.Of([5]), PartitionSet.Of([1]), 2, true)),
        ["link request"] = new LinkRequest("east", "west", 1, 2, Bytes("x")),
        ["link response"] = new LinkResponse(Bytes("x")),
        ["link probe"] = new LinkProbe(),
        ["link profile"] = new LinkProfile(new("east", [new("k", "v")], ClusterState.Empty.With(Links), ["logs"])),
        ["link hello"] = new LinkHello(Links, IsInvitation: true),
        ["link welcome"] = new LinkWelcome(LinkState.Empty, new(1), 2, new(new(3), 4)),
        ["lineage hello"] = new LineageHello(LinkState.Empty, Lineages),
        ["lineage welcome"] = new LineageWelcome(LinkState.Empty, new(1), 2, null, Lineages),
        ["link sets"] = new LinkSets(SetsPurpose.Offer, [new(Cart, Apple)], new(Store)),
        ["link results"] = new LinkResults([true, false]),
        ["link tree"] = new LinkTree("east", new(3, 1, [2])),
        ["link hashes"] = new LinkHashes(new(Store), [5]),
        ["link settle"] = new LinkSettle(3, new(Store)),
        ["link order"] = new LinkOrder(new NodeAddress("::1", 7100)),
        ["unlink order"] = new UnlinkOrder("west"),
        ["saved links request"] = new SavedLinksRequest(),
        ["confirm orders"] = new ConfirmOrders("east", NeedsAll: true),
        ["orders confirmed"] = new OrdersConfirmed(LinkState.Empty.With("b", new Revised<string>(2, ["east"]))),
        ["site query"] = new SiteQuery(Facts, DemandsProof: true),
        ["site answer with a feed"] = new SiteAnswer(Facts with { Feeds = [("b", new FeedSetting(7, 60_000))] }),
        ["site answer"] = new SiteAnswer(Facts),
        ["give-up order"] = new GiveUpOrder("west"),
        ["proof order"] = new ProofOrder("west"),
        ["merge order"] = new MergeOrder(),
        ["proof query"] = new ProofQuery(5, N2),
        ["proofs request"] = new ProofsRequest(),
        ["proofs report"] = new ProofsReport(new(
            N1, new(8), false, LinkState.Empty, [new("west", 9) { ProvenAt = [null, new(5)], Gathered = new(new(6), 7) }])),
        ["site report request"] = new SiteReportRequest(),
        ["site report"] = new SiteReport(new(N1, new(8), false, LinkState.Empty, [new("west", 9)
        {
            SavedSentMs = 1,
            Phase = LinkPhase.Held,
            IsPeerHeld = true,
            Obstacle = "x",
        }
        ])
        { Site = Marks }),
        ["link report request"] = new LinkReportRequest(true),
        ["link report"] = new LinkReport(N1, new(8), true, Links, [Progress]),
        ["remote wait"] = new RemoteWait(Cart, Bytes("c"), true, 100),
        ["remote waited"] = new RemoteWaited(["west"], ["north"]),
        ["feed poll"] =
            new FeedPoll(N1, "b", Bytes("p"), new FeedPosition(7, 300, 9)) { StartMs = 5, KnownLayout = 8, WaitMs = 4000 },
        ["feed poll at the head"] = new FeedPoll(N1, "b", default, null) { StartMs = FeedPoll.AtHead },
        ["feed polled"] = new FeedPolled(
            new FeedReport(
                new(3, 60_000), 100, 200, new([new(Item, 5)], new(7, 300), IsEnd: true),
                new(8, PartitionSet.Empty.Add(0), PartitionSet.Empty.Add(1)), IsBuilt: true),
            new FeedLayout(RingVersion.Founding(new HashRing(1, [[N1], [N2]])), [3, 1], 2)),
        ["feed read"] = new FeedRead(N1, "default", [Cart, Item], Part: 1),
        ["feed states"] = new FeedStates([new(5, new GetReply(0, [Bytes("v")], Bytes("c"), 2, HasMore: true))]),
        ["feed refused"] = new FeedRefused("no", IsFinal: true),
        ["key states request, vouched"] = new KeyStatesRequest([Cart]) { Basis = new(0x01020305, 7) },
        ["proof query, settled"] = new ProofQuery(5, null) { Layout = 0x01020305 },
        ["commit when possible"] = new CommitWhenPossible(new(3, 0x0102030405060708)),
        ["stage split"] = StageSplit.Instance,
        ["split tree nodes"] = new SplitTreeRequest(512, new TreeNodes(255, 2, [0, 255])),
        ["last backup"] = new LastBackup(100),
        ["init"] = new InitRequest(FromCopies: true, AcceptsAbsent: false),
        ["init done"] = new InitDone("dynamo", 100, IsNew: true),
        ["init refused"] = new InitRefused("no", MayPass: true, new("a", 1)),
        ["candidate query"] = new CandidateQuery(),
        ["candidate report"] = new CandidateReport(
            new GossipSyn(Speaker, 1, [], []),
            new Candidate(new(N1, new("a", 1), 1, MemberStatus.Joining, "", 1), new(2), [N1], HoldsLevel: true, Id: 3, ClusterState.Empty)),
        ["feed renewal"] = new FeedRenewal(N1, "b", 3, 100, new FeedPosition(7, 9)),
        ["feeds request"] = FeedsRequest.Instance,
        ["feeds report"] = new FeedsReport([new("b", IsBuilt: true, Tombstones: 300)]),
        ["admin refused"] = new AdminRefused("bucket logs: r = 4 is not from 1 to 3"),
    };

    public static TheoryData<string> Names => [.. All.Keys];

    private static PutRequest Update(DataOperation operation) => Put with { Value = default, Terms = new PutTerms(Operation: operation) };

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
