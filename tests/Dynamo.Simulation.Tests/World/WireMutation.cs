namespace Dynamo.Simulation.Tests.World;

/// <summary>Rules between nodes, broken on purpose between their actors and the wire (docs/internals/testing.md).</summary>
public enum WireMutation
{
    None,

    /// <summary>Every node that the reaper asks answers as the reaper wants, as if it did not ask.</summary>
    AllAgreeToReap,

    /// <summary>Every request for records seems to come from a store that knows the same roll call.</summary>
    StampsIgnored,

    /// <summary>Every discard of set-aside records seems to have the operator's consent.</summary>
    DiscardsForced,

    /// <summary>A replica that stores a last-write-wins put does not say that it has lost earlier writes.</summary>
    LostStampsNotSaid,

    /// <summary>An owner answers that it has stored a hint, and has not: the hint is dropped all the same.</summary>
    HintsNotStored,

    /// <summary>A replica answers that it has stored a put, and has not: W copies are promised and one exists.</summary>
    PutsNotStored,

    /// <summary>A fallback answers that it keeps a hint, and does not.</summary>
    FallbacksKeepNothing,

    /// <summary>Other nodes' answers to a read count, but are empty: R is in effect 1.</summary>
    ReadsOfOthersEmpty,

    /// <summary>An owner answers that it has taken what a former owner hands off, and has not: the former owner drops the only copy.</summary>
    HandOffsNotStored,

    /// <summary>New owners are said to have received their partitions as soon as a plan spreads: they count in quorums while they hold nothing.</summary>
    AllReceivedAtOnce,

    /// <summary>A coordinator does not insist on PR and PW while its ring moves, so the old owners suffice.</summary>
    OldOwnersSuffice,

    /// <summary>Of two plans for one epoch, each node keeps the one that it heard first.</summary>
    BothPlansWin,

    /// <summary>Nodes that hear of a plan by gossip have another table than the node that committed it.</summary>
    TablesDiffer,

    /// <summary>A replica with a full disk does not say so in its reads.</summary>
    FullNodesVote,

    /// <summary>A replica with a full disk refuses to be compared.</summary>
    FullNodesBlockFills,

    /// <summary>A node tells administrators and peers that it has no gaps.</summary>
    GapsNotReported,

    /// <summary>A member grants a stop lease, and forgets it at once.</summary>
    StopLeasesNotKept,

    /// <summary>A node tells peers that it lacks everything.</summary>
    GapsOverstated,

    /// <summary>A get that missed its quorum does not say so.</summary>
    StaleNotMarked,

    /// <summary>A request for a stale read counts as an ordinary one.</summary>
    StaleNotAllowed,

    /// <summary>The hash trees of two owners never differ.</summary>
    TreesAgree,

    /// <summary>Replicas other than the coordinator do not know that a value expires.</summary>
    ValuesDoNotExpire,

    /// <summary>A conditional put is carried out whatever the key holds.</summary>
    ConditionsIgnored,

    /// <summary>An update that is sent again has another id, so that it counts twice.</summary>
    ResentUpdatesAreNew,

    /// <summary>A client resends updates although it does not resend puts.</summary>
    UpdatesAlwaysResent,

    /// <summary>A delete that names no context removes only the version of a data type that it has read.</summary>
    RemovalsLeaveUpdates,

    /// <summary>Replicas do not pass on the ids of recent updates.</summary>
    UpdateLogsDropped,

    /// <summary>Every put is blind.</summary>
    ContextsIgnored,

    /// <summary>A write that missed its quorum is reported as refused.</summary>
    FailuresSayNothingWritten,

    /// <summary>A replica reports a later stamp only when it first gets a put.</summary>
    RepeatedPutsLoseSilently,

    /// <summary>An update of a map skips its first field.</summary>
    MapUpdatesLoseAField,

    /// <summary>A conditional put is relayed to the next replica when the first sheds it.</summary>
    BusyNodesSkipped,

    /// <summary>Every update sets a new expiry.</summary>
    KeepTtlDropped,

    /// <summary>A listing ends with its first partition.</summary>
    ListingsEndEarly,

    /// <summary>A listing of all buckets is content with one replica of each.</summary>
    ExportsReadOneReplica,

    /// <summary>A query is content with one replica.</summary>
    QueriesReadOneReplica,

    /// <summary>Every query ascends.</summary>
    QueriesIgnoreDirection,

    /// <summary>A cursor outlives the tombstones that its consumer has not read.</summary>
    CursorsNeverExpire,

    /// <summary>A feed index does not list a key whose value was buried.</summary>
    BurialsNotListed,

    /// <summary>A feed index does not list the records that its store got while it had gaps.</summary>
    RefillsNotListed,

    /// <summary>A position in a lost index counts in the index that replaces it.</summary>
    IndexesKeepTheirIds,

    /// <summary>A member with gaps counts towards a caught-up page.</summary>
    GapsCountInRounds,

    /// <summary>The first member reads every key, whichever member has listed it.</summary>
    SourcesNotRead,

    /// <summary>Only the primary that reaps a tombstone retains it for a feed.</summary>
    PeersRetainNothing,

    /// <summary>A cursor keeps its first deadline.</summary>
    CursorsNotExtended,

    /// <summary>A replica answers that it has stored the state of an event, and has not.</summary>
    EventsNotWrittenBack,

    /// <summary>A page that stops before the end of its index claims to be the last.</summary>
    EarlyPagesSeemLast,

    /// <summary>A feed needs the first two primaries of each partition, and no others will do.</summary>
    FeedsNeedTwoCertainPrimaries,

    /// <summary>A change of bucket options returns before the other nodes have it.</summary>
    OptionsNotAwaited,

    /// <summary>A patch of a bucket sets the options although another of its parts is refused.</summary>
    RefusedPatchesApply,

    /// <summary>While N changes, a listing or query with PR is content with the former primaries that are up.</summary>
    PagesIgnorePR,

    /// <summary>A restore does not learn that N is changing.</summary>
    RestoresIgnoreMoves,

    /// <summary>A drop sees no hints.</summary>
    DropSkipsHints,

    /// <summary>A backup sees no hints.</summary>
    BackupsSkipHints,

    /// <summary>No snapshot announces its first partition.</summary>
    SnapshotsLackAPartition,

    /// <summary>A backup refuses to do without a single node.</summary>
    BackupsNeedEveryNode,

    /// <summary>A restore writes to the owners of the first ring that it saw.</summary>
    RestoresKeepTheirRing,

    /// <summary>A restore takes the expiry of a linearizable key for a client's write.</summary>
    ExpiriesCountAsWrites,

    /// <summary>A restore sees neither a key's live record nor the refusal of its round.</summary>
    ConcurrentWritesHidden,

    /// <summary>A restore sees no value in any bucket, and so fences the indexes of all.</summary>
    BucketsInUseFenced,

    /// <summary>The client that looks up never learns that a restore's fence was closed, so only the clock ends it.</summary>
    DeadFencesStay,

    /// <summary>A drop of all index entries takes its contact's fence for that of every node.</summary>
    FencesStayAtContact,

    /// <summary>A restarted process uses the reply addresses of its predecessor.</summary>
    ReplyAddressesRepeat,

    /// <summary>Every peer seems to have the asker's time, so each node trusts its own clock.</summary>
    OwnClockTrusted,

    /// <summary>An update of a data type sees only its coordinator's record.</summary>
    UpdatesDoNotRead,

    /// <summary>Members report that the other data centre has all their writes.</summary>
    JournalsVouchForAll,

    /// <summary>Data centres exchange only journalled writes.</summary>
    SitesCompareNothing,

    /// <summary>An empty data centre serves reads as soon as it is linked.</summary>
    SeedingSkipped,

    /// <summary>A wait for other data centres counts the missing ones as reached.</summary>
    WaitsAlwaysSucceed,

    /// <summary>Every bucket goes to all data centres.</summary>
    ScopesIgnored,

    /// <summary>Other data centres confirm and witness tombstones that they do not hold.</summary>
    DeletesStayLocal,

    /// <summary>A sync trusts the journals, and asks for no proof.</summary>
    SyncsProveNothing,

    /// <summary>A site that was given up is told only that it is unlinked.</summary>
    GivingUpNotSaid,

    /// <summary>A change of shared options counts as confirmed before any peer has it.</summary>
    ChangesSeemConfirmed,

    /// <summary>A stopping node's peers never learn that they have all its records.</summary>
    CleanStopsIgnored,

    /// <summary>A client cannot tell a response that arrives slowly from one that is lost.</summary>
    SlowTransfersUnseen,

    /// <summary>Members renew every lapsed cursor.</summary>
    CursorsAlwaysRenewed,

    /// <summary>The read that precedes the deletion of an index entry misses the record.</summary>
    EntryChecksFindNothing,

    /// <summary>A sweep deletes the former entry of a record whose sort field has changed, and writes no valid new one.</summary>
    SuccessorsNotWritten,

    /// <summary>A lookup finds a complete checkpoint where its index has none.</summary>
    UnbuiltIndexesServe,

    /// <summary>A lookup does not see when its index was last caught up.</summary>
    CheckpointsLackTimes,

    /// <summary>Members vouch for the partitions in which they hold hints too.</summary>
    VouchesHideHints,

    /// <summary>No vouch arrives, so reaping needs all members at once.</summary>
    VouchesIgnored,

    /// <summary>The persistence journal reads and writes one replica.</summary>
    JournalsUseOneReplica,

    /// <summary>Of the journal's batches with one sequence number, a replay sees only the first.</summary>
    OldestEpochsWin,

    /// <summary>A new writer of a journal does not see the last batch of the writer that it replaces.</summary>
    ClaimsMissTails,

    /// <summary>A journal's sequencer does not find the progress that its predecessors have stored.</summary>
    SequencersForgetProgress,

    /// <summary>The feed never shows a journal's sequencer the changes of one persistence id.</summary>
    SequencersMissChanges,

    /// <summary>A journal's purger takes an order without a running sequencer for retired.</summary>
    OrdersSeemRetired,

    /// <summary>Each heartbeat of a journal's sequencer looks new and caught up.</summary>
    HeartbeatsSeemFresh,

    /// <summary>A journal's sequencer does not see that a restore has rewritten the bucket's marker.</summary>
    SequencersMissRestores,

    /// <summary>A journal stores its events without their times.</summary>
    EventTimesDropped,

    /// <summary>The cuts of a journal's order are never found.</summary>
    CutsNotStored,

    /// <summary>A journal's repair covers only the first missing event.</summary>
    RepairsKeepLaterEvents,

    /// <summary>A journal reads the payload of an unknown serializer as plain bytes.</summary>
    UnreadableEventsPass,

    /// <summary>A bulk call starts a write before the previous one of its key has ended.</summary>
    BulkWritesRace,

    /// <summary>A bulk call does not report a write whose unanswered attempt may still take effect.</summary>
    BulkHidesDoubts,

    /// <summary>A client takes all its callers for one party.</summary>
    CallersShareOneQueue,

    /// <summary>A coordinator takes all requests for those of one bucket.</summary>
    BucketsShareOneLimit,

    /// <summary>A client does not learn that the default quorum needs all replicas.</summary>
    FullQuorumsUnseen,

    /// <summary>A client does not learn that a bucket's N is changing.</summary>
    MovesUnseen,

    /// <summary>On the fast path, a put keeps its value in the receive buffer, which is then overwritten.</summary>
    FastPathKeepsBuffer,

    /// <summary>Fallbacks count towards PR.</summary>
    PRIgnored,

    /// <summary>Fallbacks count towards PW.</summary>
    PWIgnored,

    /// <summary>A request that is refused for lack of a grant runs all the same.</summary>
    RefusedRequestsRun,

    /// <summary>A confined client gets whole directories and listings.</summary>
    ResponsesNotRedacted,

    /// <summary>can-stop sees no change of N.</summary>
    StopsIgnoreMoves,

    /// <summary>A command sends all options as it has read them.</summary>
    PatchesWriteBack,

    /// <summary>A small ring's plan loses its mark, so that joining nodes count as primaries at once.</summary>
    SmallRingsUnmarked,

    /// <summary>A removed node passes for one that has handed its data off.</summary>
    RemovedNodesSeemLeft,

    /// <summary>As <see cref="RemovedNodesSeemLeft"/>, and the possible loss that the commit records is accepted.</summary>
    RemovalsHideLosses,

    /// <summary>Neither gossip nor a request for records shows the sender's cluster id.</summary>
    IdsIgnored,

    /// <summary>A syn shows another id than its sender has.</summary>
    IdsDiffer,

    /// <summary>A marked disk's bucket options merge by their versions, whichever cluster has counted those.</summary>
    DiskOptionsWin,

    /// <summary>While a node is being removed, reads of all keys are content with one replica.</summary>
    RemovalsLowerQuorums,

    /// <summary>The start of a late founder counts as a possible loss, although no other store has lost anything.</summary>
    LateFoundersCountAsLost,

    /// <summary>Only the collector of a link's proofs knows which partitions are proven.</summary>
    ProofsNotShared,

    /// <summary>A drop does not tell the node which bucket it is about to empty.</summary>
    ProtectionIgnored,

    /// <summary>A condition on a key without a record passes, whatever its context has seen.</summary>
    ReapedContextsPass,

    /// <summary>A joining node gives a refill none of its keys.</summary>
    RefillsSkipIncoming,

    /// <summary>A removal ignores the plan that it overtakes.</summary>
    RemovalsDiscardMoves,

    /// <summary>The notice of a stopping node does not reach its peers.</summary>
    StopsUnannounced,

    /// <summary>A stopping node's hint does not reach its clients.</summary>
    ClientsNotTold,

    /// <summary>A node that refuses writes during its handoff still serves gets, listings and queries.</summary>
    StoppingNodesVote,

    /// <summary>A node's status does not say that its disk hangs.</summary>
    HungDisksNotReported,

    /// <summary>A node's status hides its restart, so a backup never takes its snapshots again.</summary>
    SnapshotsNotRetaken,

    /// <summary>An exchange walks only the first eight partitions that differ, and finds the others equal.</summary>
    WalksEndEarly,

    /// <summary>A backup skips the stores that have nothing but tombstones.</summary>
    BackupsSkipTombstones,

    /// <summary>A replica votes for a proposal although it has promised a higher ballot.</summary>
    PromisesDoNotBind,

    /// <summary>A coordinator does not learn of the proposals that other replicas have accepted.</summary>
    ProposalsNotAdopted,

    /// <summary>A vote that a slow disk has delayed counts as an abstention.</summary>
    LateVotesDropped,

    /// <summary>A replica that a pause has delayed counts in no read.</summary>
    LateReadsDropped,

    /// <summary>A replica that a pause has delayed counts in no write.</summary>
    LateWritesDropped,

    /// <summary>A replica with a full disk abstains without saying why.</summary>
    FullDisksOnlyAbstain,

    /// <summary>The option linearizable is never turned on, so its bucket has ordinary conditional puts.</summary>
    RoundsSkipped,

    /// <summary>A node does not see that a request requires a linearizable bucket.</summary>
    RequirementsDropped,

    /// <summary>A client does not recognise the ids in the operation logs that it reads.</summary>
    OperationIdsUnseen,

    /// <summary>A node acknowledges the put of a ledger's line, and stores a delete.</summary>
    LinesNotStored,

    /// <summary>A lease's key gets a TTL of one second.</summary>
    LeasesExpireEarly,

    /// <summary>A lease's fencing number gets a TTL of one second.</summary>
    FencesExpire,

    /// <summary>A feed processor's saved cursor is ahead of its handler.</summary>
    CursorsSavedEarly,

    /// <summary>A feed processor saves its cursor although its handler has seen that the lease is lost.</summary>
    CursorsSavedUnheld,

    /// <summary>The fencing numbers of a processor with a new name begin at 1.</summary>
    RenamedFencesRestart,

    /// <summary>The fencing numbers of a rebuilt cluster go on from those in its backup.</summary>
    RestoredFencesRepeat,

    /// <summary>A witness confirms every page of a query.</summary>
    ProofsSkipped,

    /// <summary>A witness confirms every page of a listing.</summary>
    ListingProofsSkipped,

    /// <summary>A witness confirms a page from which only its tombstones differ.</summary>
    ProofsLackTombstones,

    /// <summary>A witness of a page of keys confirms that each of them is absent.</summary>
    WitnessesSeeNoKeys,

    /// <summary>The writes of a page are blind.</summary>
    PagesLoseContexts,

    /// <summary>A coordinator stores only the first write of a page, and acknowledges all.</summary>
    PagesStoreOneWrite,

    /// <summary>Nodes reap tombstones while a backup reads hints.</summary>
    ReapingGoesOn,

    /// <summary>A point has no hints.</summary>
    PointsSkipHints,

    /// <summary>A point claims an end before its snapshots.</summary>
    PointsEndEarly,

    /// <summary>A node lists the keys since its restart as all that have changed.</summary>
    BrokenLogsTrusted,

    /// <summary>A point leaves out the changed keys that no snapshot has.</summary>
    PointsKeepReapedKeys,

    /// <summary>A point is stored from any one replica.</summary>
    CoverageUnchecked,

    /// <summary>An undo does not see the writes that have followed its dry run, and replaces them.</summary>
    UndoIgnoresLiveValues,

    /// <summary>An undo deletes no key.</summary>
    UndoKeepsNewKeys,
}
