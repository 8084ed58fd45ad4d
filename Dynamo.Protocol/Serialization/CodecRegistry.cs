using System.Collections.Frozen;
using Dynamo.Core.Feeds;
using Dynamo.Core.Links;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// The table of all messages: a manifest (the conversation's letter, the message's number, the version of its form), and the form's writer and reader. A
/// changed form gets a row with the next number; the old row stays while a supported release writes it. docs/internals/protocol.md says what each message is for.
/// </summary>
internal static class CodecRegistry
{
    private static readonly Form[] All =
    [
        Form.Of<ClientBatch>("C1.1", RequestCodec.Write, RequestCodec.ReadBatch),
        Form.Of<ClientReplies>("C2.1", ReplyCodec.Write, ReplyCodec.ReadReplies),
        Form.Of<ReadBatch>("R1.2", ReplicaCodec.Write, ReplicaCodec.ReadReads),
        Form.Of<ReadAnswers>("R2.2", ReplicaCodec.Write, ReplicaCodec.ReadReadAnswers),
        Form.Of<WriteBatch>("R3.3", ReplicaCodec.Write, ReplicaCodec.ReadWrites),
        Form.Of<WriteAnswers>("R4.2", ReplicaCodec.Write, ReplicaCodec.ReadWriteAnswers),
        Form.Of<KeyStatesRequest>("R5.1", ReplicaCodec.Write, ReplicaCodec.ReadStatesRequest),
        Form.Of<KeyStates>("R6.1", ReplicaCodec.Write, ReplicaCodec.ReadStates),
        Form.Of<ReapBatch>("R7.2", ReplicaCodec.Write, ReplicaCodec.ReadReap),
        Form.Of<SliceRequest>("R8.1", ReplicaCodec.Write, ReplicaCodec.ReadSliceRequest),
        Form.Of<SetSlice>("R9.1", ReplicaCodec.Write, ReplicaCodec.ReadSlice),
        Form.Of<KeysRequest>("R10.1", ReplicaCodec.Write, ReplicaCodec.ReadKeysRequest),
        Form.Of<KeysPage>("R11.1", ReplicaCodec.Write, ReplicaCodec.ReadKeysPage),
        Form.Empty("R12.1", GapsRequest.Instance),
        Form.Of<GapsReport>("R13.1", CompletenessCodec.Write, CompletenessCodec.ReadGaps),
        Form.Of<CommitNote>("R14.1", CompletenessCodec.Write, CompletenessCodec.ReadNote),
        Form.Of<CommitNoted>("R15.1", (to, m) => to.Count(m.Commit), (ref from) => new(from.Count())),
        Form.Of<ItemsRequest>("R16.1", ItemsCodec.Write, ItemsCodec.ReadRequest),
        Form.Of<ItemsPage>("R17.1", ItemsCodec.Write, ItemsCodec.ReadPage),
        Form.Of<StoreRequest>("R20.1", StampCodec.Write, StampCodec.Read),
        Form.Of<StepBatch>("R21.1", RoundCodec.Write, RoundCodec.ReadSteps),
        Form.Of<Votes>("R22.1", RoundCodec.Write, RoundCodec.ReadVotes),
        Form.Of<ProofBatch>("R23.1", ProofCodec.Write, ProofCodec.ReadBatch),
        Form.Of<ProofVerdicts>("R24.1", ProofCodec.Write, ProofCodec.ReadVerdicts),
        Form.Of<Heartbeat>("G1.2", GossipCodec.Write, GossipCodec.ReadHeartbeat),
        Form.Of<GossipSyn>("G2.2", GossipCodec.Write, GossipCodec.ReadSyn),
        Form.Of<GossipAck>("G3.2", GossipCodec.Write, GossipCodec.ReadAck),
        Form.Of<GossipMarks>("G4.2", GossipCodec.Write, GossipCodec.ReadMarks),
        Form.Of<GossipDelta>("G5.3", GossipCodec.Write, GossipCodec.ReadDelta),
        Form.Of<GossipRefused>("G6.2", GossipCodec.Write, GossipCodec.ReadRefused),
        Form.Of<SpreadSuspicions>("G7.2", GossipCodec.Write, GossipCodec.ReadSpreadSuspicions),
        Form.Of<Ping>("G8.2", GossipCodec.Write, GossipCodec.ReadPing),
        Form.Of<Pong>("G9.2", GossipCodec.Write, GossipCodec.ReadPong),
        Form.Of<PingRequest>("G10.2", GossipCodec.Write, GossipCodec.ReadPingRequest),
        Form.Of<PingReport>("G11.2", GossipCodec.Write, GossipCodec.ReadPingReport),
        Form.Of<NameConflict>("G12.1", GossipCodec.Write, GossipCodec.ReadNameConflict),
        Form.Empty("G13.1", new CandidateQuery()),
        Form.Of<CandidateReport>("G14.1", InitCodec.Write, InitCodec.ReadReport),
        Form.Of<InitRequest>("M40.1", InitCodec.Write, (ref from) => new(from.Bool(), from.Bool())),
        Form.Of<InitDone>("M41.1", InitCodec.Write, (ref from) => new(from.Text(), from.Count(), from.Bool())),
        Form.Of<InitRefused>("M42.1", InitCodec.Write, InitCodec.ReadRefused),
        Form.Of<TreeRoots>("T1.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadRoots),
        Form.Of<TreeDifferences>("T2.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadDifferences),
        Form.Of<TreeNodes>("T3.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadNodes),
        Form.Of<TreeHashes>("T4.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadHashes),
        Form.Of<LeafKeys>("T5.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadLeaves),
        Form.Of<KeyDigests>("T6.2", AntiEntropyCodec.Write, AntiEntropyCodec.ReadKeys),
        Form.Of<SplitTreeRequest>("T9.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadSplitRequest),
        Form.Empty("T7.1", ExchangeQuery.Instance),
        Form.Of<ExchangeReport>("T8.1", AntiEntropyCodec.Write, AntiEntropyCodec.ReadReport),
        Form.Of<DirectoryRequest>("D1.1", DirectoryCodec.Write, DirectoryCodec.ReadRequest),
        Form.Of<ClusterDirectory>("D2.2", DirectoryCodec.Write, DirectoryCodec.ReadDirectory),
        Form.Of<DirectoryUnchanged>("D3.1", DirectoryCodec.Write, DirectoryCodec.ReadUnchanged),
        Form.Empty("A1.1", StatusRequest.Instance),
        Form.Of<NodeStatus>("A2.6", AdminCodec.Write, AdminCodec.ReadStatus),
        Form.Of<ExplainRequest>("A3.1", AdminCodec.Write, AdminCodec.ReadExplain),
        Form.Of<KeyReport>("A4.1", AdminCodec.Write, AdminCodec.ReadReport),
        Form.Of<ScanRequest>("A5.1", AdminCodec.Write, AdminCodec.ReadScan),
        Form.Of<ScanPage>("A6.1", AdminCodec.Write, AdminCodec.ReadPage),
        Form.Of<BucketSet>("A8.1", AdminCodec.Write, AdminCodec.ReadBucketSet),
        Form.Of<AdminRefused>("A9.1", AdminCodec.Write, AdminCodec.ReadRefused),
        Form.Of<Introduce>("M1.1", RingCodec.Write, RingCodec.ReadIntroduce),
        Form.Of<StageChange>("M2.1", RingCodec.Write, RingCodec.ReadStage),
        Form.Empty("M3.1", ClearChanges.Instance),
        Form.Of<CommitPlan>("M4.1", RingCodec.Write, RingCodec.ReadCommit),
        Form.Of<CommitWhenPossible>(
            "M24.1", (to, m) => RingCodec.Write(to, m.Plan), (ref from) => new(RingCodec.ReadCommit(ref from))),
        Form.Empty("M25.1", StageSplit.Instance),
        Form.Of<ChangeAccepted>("M5.1", RingCodec.Write, RingCodec.ReadAccepted),
        Form.Of<ReachRequest>("M6.1", RingCodec.Write, RingCodec.ReadReachRequest),
        Form.Of<ReachReport>("M7.1", RingCodec.Write, RingCodec.ReadReachReport),
        Form.Of<RefusalQuery>("M8.1", GossipCodec.Write, GossipCodec.ReadRefusalQuery),
        Form.Of<RefusalReport>("M9.1", (to, m) => to.Text(m.Reason), (ref from) => new(from.Text())),
        Form.Of<TransfersRequest>("X1.2", RingCodec.Write, RingCodec.ReadTransfersRequest),
        Form.Of<TransferReports>("X2.1", RingCodec.Write, RingCodec.ReadReports),
        Form.Of<ChunkRequest>("X3.1", RingCodec.Write, RingCodec.ReadChunkRequest),
        Form.Of<TransferChunk>("X4.2", RingCodec.Write, RingCodec.ReadChunk),
        Form.Of<DrainRequest>("A10.1", RingCodec.Write, RingCodec.ReadDrain),
        Form.Of<DrainState>("A11.1", RingCodec.Write, RingCodec.ReadDrainState),
        Form.Empty("A12.1", HintsRequest.Instance),
        Form.Of<HintsHeld>("A13.1", RingCodec.Write, RingCodec.ReadHints),
        Form.Of<UpkeepRequest>("A14.1", StoreCodec.Write, StoreCodec.ReadUpkeep),
        Form.Of<UpkeepState>("A15.1", StoreCodec.Write, StoreCodec.ReadState),
        Form.Of<BucketSizesRequest>("A16.1", StoreCodec.Write, StoreCodec.ReadSizesRequest),
        Form.Of<BucketSizesPage>("A17.1", StoreCodec.Write, StoreCodec.ReadSizes),
        Form.Of<HintKeysRequest>("A18.1", HintCodec.Write, HintCodec.ReadRequest),
        Form.Of<HintKeys>("A19.1", HintCodec.Write, HintCodec.ReadKeys),
        Form.Empty("A20.1", AcceptLosses.Instance),
        Form.Of<LossesAccepted>("A21.1", BackupCodec.Write, BackupCodec.ReadLossesAccepted),
        Form.Of<PatchBucket>("A42.1", BucketCodec.Write, BucketCodec.ReadPatch),
        Form.Of<BucketStatesRequest>("A27.1", (to, m) => to.List(m.Buckets, to.Text), (ref from) => new(from.Texts())),
        Form.Of<BucketStates>("A28.1", BucketCodec.Write, BucketCodec.ReadStates),
        Form.Of<SwitchLinearizable>("A46.1", LinearizableCodec.Write, LinearizableCodec.ReadSwitch),
        Form.Of<HeldKeysRequest>("A47.1", LinearizableCodec.Write, LinearizableCodec.ReadRequest),
        Form.Of<HeldKeys>("A48.1", LinearizableCodec.Write, LinearizableCodec.ReadKeys),
        Form.Of<AdoptRequest>("A49.1", RoundCodec.Write, RoundCodec.ReadAdopt),
        Form.Of<ChangeGrants>("A70.1", AccessCodec.Write, AccessCodec.ReadChange),
        Form.Of<EnforcementQuery>("A71.1", (to, _) => to.Bool(false), AccessCodec.ReadQuery),
        Form.Of<Enforcement>("A72.1", AccessCodec.Write, (ref from) => new(from.Fixed64(), from.Texts())),
        Form.Of<AuditNote>("A73.1", AccessCodec.Write, (ref from) => new(from.Text(), from.Text(), from.Texts())),
        Form.Empty("A74.1", new Acknowledged()),
        Form.Empty("A75.1", new TopRequest()),
        Form.Of<TopReport>("A76.1", AccessCodec.Write, AccessCodec.ReadTop),
        Form.Of<StopLeaseRequest>("A33.1", StopLeaseCodec.Write, StopLeaseCodec.ReadRequest),
        Form.Of<StopLeases>("A34.1", StopLeaseCodec.Write, StopLeaseCodec.ReadLeases),
        Form.Of<SetAsideOrder>("A40.1", SetAsideCodec.Write, SetAsideCodec.ReadOrder),
        Form.Of<SetAsidePage>("A41.1", SetAsideCodec.Write, SetAsideCodec.ReadPage),
        Form.Of<ForcedDiscard>("A43.1", SetAsideCodec.Write, (ref from) => new(from.Text(), from.MaybeKey())),
        Form.Of<SetAsideQuery>("A44.1", SetAsideCodec.Write, (ref from) => new(from.Text(), from.MaybeKey())),
        Form.Of<SetAsideCounts>("A45.1", SetAsideCodec.Write, SetAsideCodec.ReadCounts),
        Form.Of<TakeSnapshot>("B13.1", BackupCodec.Write, BackupCodec.ReadTake),
        Form.Of<HoldReaping>("B14.1", BackupCodec.Write, (ref from) => new(from.Fixed64(), from.Bool())),
        Form.Of<ReapingHeld>("B15.1", BackupCodec.Write, (ref from) => new((long)from.Fixed64(), from.Int())),
        Form.Of<LogKeys>("B16.1", (to, m) => to.Fixed64(m.Id), (ref from) => new(from.Fixed64())),
        Form.Of<KeysLogged>("B17.1", (to, m) => PointCodec.Write(to, m.Place), (ref from) => new(PointCodec.ReadPlace(ref from))),
        Form.Of<TakePoint>("B18.1", PointCodec.Write, PointCodec.ReadTake),
        Form.Of<ChangedKeysRequest>("B19.1", PointCodec.Write, (ref from) => new(from.Fixed64(), from.Int())),
        Form.Of<ChangedKeys>("B20.1", (to, m) => PointCodec.Write(to, m.Keys), (ref from) => new(PointCodec.ReadKeys(ref from))),
        Form.Of<PointRecordsRequest>("B21.1", PointCodec.Write, PointCodec.ReadRecordsRequest),
        Form.Of<LastPoint>(
            "B22.1", (to, m) => to.Optional(m.AgeMs, static (age, ms) => age.Count(ms)),
            (ref from) => new(from.Optional(static (ref age) => age.Count()))),
        Form.Of<SnapshotQuery>("B2.1", BackupCodec.Write, BackupCodec.ReadQuery),
        Form.Of<SnapshotState>("B3.1", BackupCodec.Write, BackupCodec.ReadState),
        Form.Of<SnapshotRecordsRequest>("B4.1", BackupCodec.Write, BackupCodec.ReadRecordsRequest),
        Form.Of<HintRecordsRequest>("B5.1", BackupCodec.Write, BackupCodec.ReadHintsRequest),
        Form.Of<RecordsPage>("B6.1", BackupCodec.Write, BackupCodec.ReadPage),
        Form.Of<DropSnapshot>("B7.1", BackupCodec.Write, BackupCodec.ReadDrop),
        Form.Of<CoverageQuery>("B8.1", BackupCodec.Write, BackupCodec.ReadCoverageQuery),
        Form.Of<SnapshotCoverage>("B9.1", BackupCodec.Write, BackupCodec.ReadCoverage),
        Form.Of<LastBackup>(
            "B10.1", (to, m) => to.Optional(m.AgeMs, static (age, ms) => age.Count(ms)),
            (ref from) => new(from.Optional(static (ref age) => age.Count()))),

        Form.Of<LinkRequest>("L1.1", LinkCodec.Write, LinkCodec.ReadRequest),
        Form.Of<LinkResponse>("L2.1", (to, m) => to.Bytes(m.Body.Span), (ref from) => new(from.Bytes())),
        Form.Empty("K1.1", new LinkProbe()),
        Form.Of<LinkProfile>("K2.1", LinkCodec.Write, LinkCodec.ReadProfile),
        Form.Of<LinkHello>("K3.1", LinkCodec.Write, LinkCodec.ReadHello),
        Form.Of<LinkWelcome>("K4.1", LinkCodec.Write, LinkCodec.ReadWelcome),
        Form.Of<LinkSets>("K5.1", LinkCodec.Write, LinkCodec.ReadSets),
        Form.Of<LinkResults>("K6.1", LinkCodec.Write, LinkCodec.ReadResults),
        Form.Of<LinkTree>("K7.1", LinkCodec.Write, LinkCodec.ReadTree),
        Form.Of<LinkHashes>("K8.1", LinkCodec.Write, LinkCodec.ReadHashes),
        Form.Of<LinkSettle>("K9.1", LinkCodec.Write, LinkCodec.ReadSettle),
        Form.Of<SiteQuery>("K10.1", LinkCodec.Write, LinkCodec.ReadQuery),
        Form.Of<SiteAnswer>(
            "K11.1", (to, m) => LinkCodec.Write(to, m.Facts), (ref from) => new(LinkCodec.ReadFacts(ref from))),
        Form.Of<LineageHello>("K12.1", LinkCodec.Write, LinkCodec.ReadLineageHello),
        Form.Of<LineageWelcome>("K13.1", LinkCodec.Write, LinkCodec.ReadLineageWelcome),
        Form.Of<SerialQuery>("K14.1", LinkCodec.Write, (ref from) => new(from.Fixed64(), from.Count(), from.Count())),
        Form.Of<RegistersQuery>("K60.1", (to, m) => to.Fixed64(m.Hash), (ref from) => new(from.Fixed64())),
        Form.Of<RegistersOffer>(
            "K61.1", (to, m) => SharedRegisters.Write(to, m.Registers), (ref from) => new(SharedRegisters.Read(ref from))),
        Form.Of<LinkOrder>("M10.1", LinkAdminCodec.Write, LinkAdminCodec.ReadLink),
        Form.Of<UnlinkOrder>("M11.1", (to, m) => to.Text(m.Name), (ref from) => new(from.Text())),
        Form.Of<LinkReportRequest>("M13.1", (to, m) => to.Bool(m.WantsState), (ref from) => new(from.Bool())),
        Form.Of<LinkReport>("M14.1", LinkAdminCodec.Write, LinkAdminCodec.ReadReport),
        Form.Of<GiveUpOrder>("M15.1", (to, m) => to.Text(m.Name), (ref from) => new(from.Text())),
        Form.Of<ProofOrder>("M16.1", (to, m) => to.Text(m.Peer), (ref from) => new(from.Text())),
        Form.Empty("M17.1", new MergeOrder()),
        Form.Of<ProofQuery>("M18.1", LinkAdminCodec.Write, LinkAdminCodec.ReadProofQuery),
        Form.Empty("M19.1", new SiteReportRequest()),
        Form.Of<SiteReport>("M20.1", LinkAdminCodec.Write, LinkAdminCodec.ReadSiteReport),
        Form.Empty("M21.1", new SavedLinksRequest()),
        Form.Of<ConfirmOrders>("M22.1", LinkAdminCodec.Write, (ref from) => new(from.Text(), from.Bool())),
        Form.Of<OrdersConfirmed>("M23.1", LinkAdminCodec.Write, LinkAdminCodec.ReadConfirmed),
        Form.Empty("M30.1", new ProofsRequest()),
        Form.Of<ProofsReport>("M31.1", LinkAdminCodec.Write, LinkAdminCodec.ReadProofsReport),
        Form.Of<RemoteWait>("C3.1", LinkAdminCodec.Write, LinkAdminCodec.ReadWait),
        Form.Of<RemoteWaited>("C4.1", LinkAdminCodec.Write, LinkAdminCodec.ReadWaited),

        Form.Of<FeedPoll>("C5.1", FeedCodec.Write, FeedCodec.ReadPoll),
        Form.Of<FeedPolled>("C6.1", FeedCodec.Write, FeedCodec.ReadPolled),
        Form.Of<FeedRead>("C7.1", FeedCodec.Write, FeedCodec.ReadRead),
        Form.Of<FeedStates>("C8.1", FeedCodec.Write, FeedCodec.ReadStates),
        Form.Of<FeedRefused>("C9.1", FeedCodec.Write, (ref from) => new FeedRefused(from.Text(), from.Bool()).WithCode()),
        Form.Of<FeedRenewal>("C10.1", FeedCodec.Write, FeedCodec.ReadRenewal),
        Form.Empty("A24.1", FeedsRequest.Instance),
        Form.Of<FeedsReport>("A25.1", FeedCodec.Write, FeedCodec.ReadReport),
        Form.Empty("A60.1", FollowersRequest.Instance),
        Form.Of<FollowersReport>("A61.1", FollowersCodec.Write, FollowersCodec.Read),
        Form.Of<SlicePoll>("C40.1", FeedCodec.Write, (ref from) => new(FeedCodec.ReadPoll(ref from), new(from.Fixed64()))),
        Form.Of<SlicesCatchUp>("C41.1", SliceCodec.Write, (ref from) => new(from.Text(), from.Text(), from.Text())),
        Form.Of<SlicesCaughtUp>("C42.1", (to, m) => to.Fixed64(m.Slices.Bits), (ref from) => new(new SliceSet(from.Fixed64()))),
        Form.Empty("A82.1", new SavedDirectoryRequest()),
        Form.Of<SlicesRequest>("A80.1", (to, m) => to.List(m.Buckets, to.Text), (ref from) => new(from.Texts())),
        Form.Of<SlicesReport>("A81.1", SliceCodec.Write, SliceCodec.ReadReport),
    ];

    public static readonly FrozenDictionary<Type, Form> ByType = All.ToFrozenDictionary(form => form.Type);

    public static readonly FrozenDictionary<string, Form> ByManifest = All.ToFrozenDictionary(form => form.Manifest);
}

internal sealed class Form
{
    private Form(string manifest, Type type, Action<ByteWriter, object> write, ItemReader<object> read) => (Manifest, Type, Write, Read) = (manifest, type, write, read);

    public string Manifest { get; }

    public Type Type { get; }

    public Action<ByteWriter, object> Write { get; }

    public ItemReader<object> Read { get; }

    public static Form Of<T>(string manifest, Action<ByteWriter, T> write, ItemReader<T> read)
        where T : class, IWireMessage => new(manifest, typeof(T), (to, message) => write(to, (T)message), (ref from) => read(ref from));

    /// <summary>A message without content: its manifest says all.</summary>
    public static Form Empty<T>(string manifest, T message)
        where T : class, IWireMessage => new(manifest, typeof(T), (_, _) => { }, (ref _) => message);
}
