using Akka.Actor;
using Akka.Serialization;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Simulation.Tests.World;

/// <summary>The product's serializer, which shows the world what arrives, and tampers with it when a rule is to be broken. Messages within a node do not pass through it.</summary>
internal sealed class WatchedSerializer : SerializerWithStringManifest, IDirectSerializer
{
    private readonly DynamoSerializer _real;
    private readonly SimProcess _process;
    private readonly SimWorld _world;
    private readonly BackupMutations _backups;
    private readonly FeedMutations _feeds;
    private KeyStatesRequest? _lastAsked;

    public WatchedSerializer(ExtendedActorSystem system)
        : base(system)
    {
        _real = new DynamoSerializer(system);
        _process = SimWorld.ProcessOf(system.Settings.Config);
        _world = _process.World;
        _backups = new BackupMutations(_process);
        _feeds = new FeedMutations(_world, _process.Name, Own);
    }

    public override int Identifier => DynamoSerializer.SerializerId;

    private bool HasJustResumed => _process.ResumedAt is { } at && _world.Now - at < TimeSpan.FromSeconds(1);

    public override string Manifest(object o) => _real.Manifest(o);

    public override byte[] ToBinary(object obj) => _real.ToBinary(Sent(_feeds.Sent(obj, _lastAsked)));

    public override object FromBinary(byte[] bytes, string manifest) => Received(_real.FromBinary(bytes, manifest));

    public DirectBytes Write(object message) => _real.Write(Sent(_feeds.Sent(message, _lastAsked)));

    public object Read(ReadOnlyMemory<byte> bytes, string manifest) => Received(_real.Read(bytes, manifest));

    public object ReadLent(ReadOnlySpan<byte> lent, string manifest) => Received(
        _world.Mutation == WireMutation.FastPathKeepsBuffer ? Overwritten(_real.ReadLent(lent, manifest))
        : _real.ReadLent(lent, manifest));

    private static object Overwritten(object message) => message is not ClientBatch batch ? message
        : Changed(batch, put => put with { Value = new byte[put.Value.Length] });

    private object Sent(object message) => (_world.Mutation, message) switch
    {
        (WireMutation.AllAgreeToReap, KeyStates states) when _lastAsked?.Keys.Length == states.States.Length => new KeyStates([.. _lastAsked.Keys.Select(StateWanted)]),
        (WireMutation.ReadsOfOthersEmpty, ReadAnswers answers) => new ReadAnswers([.. answers.Answers.Select(a => a.Set is null ? a : new ReadAnswer(VersionSet.Empty, 0))]),
        (_, TreeDifferences) when _world.StallsRepair => new TreeDifferences([], [0]),
        (_, GossipDelta delta) when _world.StallsGossip => delta with { Difference = ClusterState.Empty },
        (WireMutation.LostStampsNotSaid, WriteAnswers answers) => answers with { IsIncomplete = false },
        (WireMutation.LateReadsDropped, ReadAnswers answers) when HasJustResumed =>
            new ReadAnswers([.. answers.Answers.Select(_ => ReadAnswer.Failed)]),
        (WireMutation.LateWritesDropped, WriteAnswers answers) when HasJustResumed =>
            answers with { Outcomes = [.. answers.Outcomes.Select(_ => WriteOutcome.Refused)] },
        (WireMutation.FullNodesVote, ReadAnswers answers) => answers with { RefusesWrites = false },
        (WireMutation.FullNodesBlockFills, TreeDifferences) when Own() is { Disk.TakesWrites: false } => new TreeDifferences([], [0]),
        (WireMutation.GapsNotReported, GapsReport report) => report with { Gaps = StoreGaps.None },
        (WireMutation.StopLeasesNotKept, StopLeaseRequest { Lease: { DurationMs: > 0 } lease }) =>
            new StopLeaseRequest(lease with { DurationMs = 1 }),
        (WireMutation.HungDisksNotReported, NodeStatus status) => status with { Warnings = [] },
        (WireMutation.SnapshotsNotRetaken, NodeStatus status) => status with { UptimeMs = int.MaxValue },
        (WireMutation.GapsOverstated, GapsReport report) => report with { Gaps = StoreGaps.OfNewStore.OpenAll() },
        (WireMutation.StaleNotMarked, ClientReplies replies) =>
            replies with { Replies = [.. replies.Replies.Select(reply => reply with { MayBeStale = false })] },
        (WireMutation.StaleNotAllowed, ClientBatch batch) =>
            new ClientBatch([.. batch.Requests.Select(request => request with { Stale = StaleReads.Never })]),
        (WireMutation.RefillsSkipIncoming, TreeDifferences differences)
            when OwnRing() is { From.IsNone: false } ring && !ring.From.Nodes.Contains(new(_process.Name)) =>
            differences with { Partitions = [] },
        (WireMutation.BackupsSkipTombstones, SnapshotState snapshot)
            when Own()?.Engine is { } engine && engine.Tombstones == engine.Figures.Keys => snapshot with { Parts = [] },
        (WireMutation.WalksEndEarly, TreeDifferences differences) =>
            differences with { Partitions = [.. differences.Partitions.Take(8)] },
        (WireMutation.ClientsNotTold, DirectoryUnchanged) => new DirectoryUnchanged([]),
        (WireMutation.TreesAgree, TreeDifferences differences) => differences with { Partitions = [] },
        (WireMutation.AllReceivedAtOnce, GossipDelta delta) => delta with { Difference = delta.Difference with { Ring = Received(delta.Difference.Ring) } },
        _ => message,
    };

    private object Received(object message)
    {
        _world.Arrived?.Invoke(_process, message);
        if (message is KeyStatesRequest asked) _lastAsked = asked;
        message = MemberMutations.Apply(_world.Mutation, message);
        if (_world.Mutation == WireMutation.RemovalsDiscardMoves && message is CommitPlan)
            message = MemberMutations.DiscardMoves(Own()!, message);
        message = IdMutations.Apply(_world, message);
        message = PageMutations.Apply(_world, message);
        message = JournalMutations.Apply(_world.Mutation, message);
        message = BucketMutations.Apply(_process, _feeds.Received(message));
        return (_world.Mutation, message) switch
        {
            (_, GossipDelta delta) when _world.StalledGossip.Contains((delta.From.Node.Name, _process.Name)) =>
                delta with { Difference = ClusterState.Empty },
            (WireMutation.StampsIgnored or WireMutation.IdsIgnored, StoreRequest request) => request with { Stamp = StoreFence.Of(system).Stamp },
            (WireMutation.DiskOptionsWin, GossipDelta delta) => IdMutations.WithOptionsOfDisk(delta, Own()!),
            (WireMutation.DiscardsForced, SetAsideOrder { Restores: false } order) =>
                new ForcedDiscard(order.Bucket, order.After),
            (WireMutation.HintsNotStored, WriteBatch writes) => Without(writes, i => i.Cause == WriteCause.Hint),
            (WireMutation.PutsNotStored, WriteBatch writes) => Without(writes, i => i.Cause == WriteCause.Put),
            (WireMutation.FallbacksKeepNothing, WriteBatch writes) => Without(writes, i => i.HintFor is not null),
            (WireMutation.HandOffsNotStored, WriteBatch writes) => Without(writes, i => i.Cause == WriteCause.Transfer),
            (WireMutation.EventsNotWrittenBack, WriteBatch writes) => Without(writes, i => i.Cause == WriteCause.ReadRepair),
            (WireMutation.ValuesDoNotExpire, WriteBatch writes) => writes with { Items = [.. writes.Items.Select(i => i with { Set = ForEver(i.Set) })] },
            (WireMutation.ConditionsIgnored, ClientBatch batch) => Changed(batch, p => p.Terms is { } terms ? p with { Terms = terms with { Condition = PutCondition.None } } : p),
            (WireMutation.ReapedContextsPass, ClientBatch batch) => Changed(batch, p =>
                Own()?.Engine!.Read(new RecordKey(p.Key)).Versions.IsEmpty == true ? p with { Context = default } : p),
            (WireMutation.ResentUpdatesAreNew, ClientBatch batch) => Changed(batch, p => p.Terms is { IsAgain: true } ? p with { WriteId = p.WriteId + 1 } : p),
            (WireMutation.UpdateLogsDropped, WriteBatch writes) =>
                writes with { Items = [.. writes.Items.Select(i => i with { Set = new(i.Set.Clock, i.Set.Siblings) })] },
            (WireMutation.UpdateLogsDropped, ReadAnswers reads) =>
                new ReadAnswers([.. reads.Answers.Select(a => a.Set is { } set ? a with { Set = new(set.Clock, set.Siblings) } : a)]),
            (WireMutation.ContextsIgnored, ClientBatch batch) => Changed(batch, p => p with { Context = default }),
            (WireMutation.KeepTtlDropped, ClientBatch batch) => Changed(batch, terms => terms with { Expiry = ExpiryRule.Set }),
            (WireMutation.RemovalsLeaveUpdates, ClientBatch batch) => Changed(batch, terms => terms with { RemovesData = false }),
            (WireMutation.MapUpdatesLoseAField, ClientBatch batch) => Changed(batch, (PutTerms terms) =>
                terms.Operation is DataOperation.Fields { Updates: [_, .. var rest] } map
                    ? terms with { Operation = map with { Updates = rest } } : terms),
            (WireMutation.FailuresSayNothingWritten, ClientReplies replies) =>
                Relabelled(replies, FailureKind.QuorumNotMet, FailureKind.BadRequest),
            (WireMutation.BusyNodesSkipped, ClientReplies replies) =>
                Relabelled(replies, FailureKind.Overloaded, FailureKind.WrongNode),
            (WireMutation.ListingsEndEarly, ClientReplies { Replies: [ListReply page] } replies) =>
                replies with { Replies = [page with { Next = null }] },
            (WireMutation.ExportsReadOneReplica, ClientBatch batch) => batch with
            {
                Requests = [.. batch.Requests.Select(request =>
                    request is ListRequest { SpansBuckets: true } list ? list with { Quorum = new(R: 1) } : request)],
            },
            (WireMutation.QueriesReadOneReplica, ClientBatch batch) => new ClientBatch(
                [.. batch.Requests.Select(request =>
                    request is QueryRequest ? request with { Quorum = new(R: 1, PR: 0) } : request)]),
            (WireMutation.QueriesIgnoreDirection, ClientBatch batch) => new ClientBatch([.. batch.Requests.Select(request =>
                request is QueryRequest query ? query with { Range = query.Range with { IsDescending = false } } : request)]),
            (WireMutation.RepeatedPutsLoseSilently, WriteAnswers answers) =>
                answers with { Kept = answers.Kept.RemoveAll(kept => kept.IsCovered) },
            (WireMutation.OptionsNotAwaited, ClusterDirectory directory) =>
                directory with { State = directory.State.Merge(_world.Cluster!.State) },
            (WireMutation.FullQuorumsUnseen, ClusterDirectory directory) => directory with { Defaults = BucketOptions.Default },
            (WireMutation.MovesUnseen, ClusterDirectory directory) => directory with { MovingBuckets = [] },
            (WireMutation.FencesStayAtContact, ClusterDirectory directory) when _process.Name == BackupMutations.RestoreProcess =>
                directory with { State = directory.State.Merge(_world.Cluster!.Nodes[0].FullState), Unreachable = [] },
            (WireMutation.DropSkipsHints, HintKeys hints) => hints with { Keys = [] },
            (WireMutation.OwnClockTrusted, GossipAck ack) => ack with { Clock = Echo(ack.Clock) },
            (WireMutation.OwnClockTrusted, GossipMarks marks) => marks with { Clock = Echo(marks.Clock) },
            (WireMutation.UpdatesDoNotRead, ClientBatch batch) =>
                Changed(batch, p => p with { Quorum = p.Quorum with { R = 1 } }),
            (WireMutation.PRIgnored, ClientBatch batch) =>
                new ClientBatch([.. batch.Requests.Select(r => r with { Quorum = r.Quorum with { PR = 0 } })]),
            (WireMutation.PWIgnored, ClientBatch batch) => Changed(batch, p => p with { Quorum = p.Quorum with { PW = 0 } }),
            (WireMutation.OldOwnersSuffice, ClientBatch batch) when OwnRing() is { IsSettled: false } =>
                new ClientBatch([.. batch.Requests.Select(r => r with { Quorum = r.Quorum with { PR = 0, PW = 0 } })]),
            (WireMutation.RemovalsLowerQuorums, ClientBatch batch)
                when OwnRing() is { IsSettled: false } ring && ring.Standings.ContainsValue(MemberStatus.Removed) =>
                new ClientBatch([.. batch.Requests.Select(r => r with { Quorum = r.Quorum with { R = 1, PR = 0 } })]),
            (WireMutation.LateFoundersCountAsLost, GossipDelta delta) when _world.Cluster!.LateFounder?.Process == _process =>
                delta with { Difference = delta.Difference.With(TaggedEntries.Empty.WithFlag(EntryTag.PossibleLoss, "late", true)) },
            (WireMutation.BothPlansWin, GossipDelta delta) when IsRival(delta.Difference.Ring) => delta with { Difference = delta.Difference with { Ring = RingVersion.None } },
            (WireMutation.VouchesHideHints or WireMutation.VouchesIgnored, GossipDelta delta) =>
                delta with { Difference = delta.Difference with { Entries = WithoutHints(delta.Difference.Entries) } },
            (WireMutation.TablesDiffer, GossipDelta delta) => delta with { Difference = delta.Difference with { Ring = Turned(delta.Difference.Ring) } },
            _ => LinkMutations.Apply(_world.Mutation, _backups.Apply(_world.Mutation, message)),
        };
    }

    // Merging an empty set changes nothing, and is answered as stored.
    private static WriteBatch Without(WriteBatch writes, Func<WriteItem, bool> isLost) =>
        writes with { Items = [.. writes.Items.Select(i => isLost(i) ? i with { Set = VersionSet.Empty } : i)] };

    private TaggedEntries WithoutHints(TaggedEntries entries) => (
        from tag in Enum.GetValues<EntryTag>()
        from entry in entries.All(tag)
        let vouch = tag == EntryTag.RollAnswer ? Vouch.Read(entry.Entry.Value) : null
        let value = vouch is null ? entry.Entry.Value
            : _world.Mutation == WireMutation.VouchesIgnored ? default : (vouch with { Held = default }).ToBytes()
        select (Tag: tag, entry.Name, Entry: entry.Entry with { Value = value }))
        .Aggregate(TaggedEntries.Empty, (all, entry) => all.With(entry.Tag, entry.Name, entry.Entry));

    private static ClockReading Echo(ClockReading clock) => clock with { AnsweredMs = clock.AskedMs };

    private static VersionSet ForEver(VersionSet set) => new(set.Clock, [.. set.Siblings.Select(s => s with { ExpiresMs = 0 })]);

    private static ClientBatch Changed(ClientBatch batch, Func<PutRequest, PutRequest> change) => new([.. batch.Requests.Select(r => r is PutRequest put ? change(put) : r)]);

    private static ClientBatch Changed(ClientBatch batch, Func<PutTerms, PutTerms> change) =>
        Changed(batch, (PutRequest put) => put.Terms is { } terms ? put with { Terms = change(terms) } : put);

    private static ClientReplies Relabelled(ClientReplies replies, FailureKind from, FailureKind to) => replies with
    {
        Replies = [.. replies.Replies.Select(r => r is RequestFailed failed && failed.Kind == from ? failed with { Kind = to } : r)],
    };

    // A plan for the epoch that this node has another plan for.
    private bool IsRival(RingVersion ring) => OwnRing() is { } own && own.Epoch == ring.Epoch && own.PlanId != ring.PlanId;

    private RingVersion? OwnRing() => Own()?.State.Ring;

    private SimNode? Own() => _world.Cluster!.Nodes.FirstOrDefault(n => n.Process == _process && n.Engine is not null);

    private static RingVersion Received(RingVersion ring)
    {
        if (ring.IsSettled) return ring;
        foreach (var node in ring.To.Nodes)
            for (var partition = 0; partition < ring.To.PartitionCount; partition++) ring = ring.With(node, partition);
        return ring;
    }

    // The owners of each partition are those of the next one.
    private static RingVersion Turned(RingVersion ring) => ring.From.IsNone ? ring
        : new RingVersion(ring.From, new HashRing(ring.To.Epoch, [.. ring.To.Owners.Skip(1), ring.To.Owners[0]]), ring.PlanId, ring.Standings, ring.Reports);

    private KeyState StateWanted(StorageKey key)
    {
        var primaries = _world.Cluster!.PrimariesOf(key);
        // The asker is the first primary: its digest counts, whether or not this node has the key.
        var digest = VersionCodec.Digest(key, primaries[0].Engine!.Read(new RecordKey(key)).Versions);
        return new KeyState(primaries.Any(p => p.Process == _process) ? digest : 0, false);
    }
}
