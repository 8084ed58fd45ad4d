using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Feeds;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Feeds;

/// <summary>Runs the <see cref="MajorityRead"/>s of one request together, with one ask per replica and step.</summary>
internal sealed class MajorityReads(
    DynamoSettings settings, IStorageEngine engine, ActorSystem system, IActorRef ownReplica)
{
    private static readonly TimeSpan AvoidLateFor = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<NodeId, TimeSpan> _lateAt = [];

    private TimeSpan Timeout => settings.Request.ReplicaTimeout;

    /// <summary>Reads the node's own records of the first keys: at least one. Waits for the disk.</summary>
    /// <exception cref="StoreException">A record cannot be read.</exception>
    public (List<MajorityRead> Reads, long Bytes) Begin(FeedRead request, ClusterView view)
    {
        var (options, gaps) = (view.State.OptionsOf(request.Bucket, settings.Bucket), engine.Gaps);
        var (groups, reads) = (new Dictionary<int, QuorumGroup[]>(), new List<MajorityRead>(request.Keys.Length));
        var (room, bytes) = (new ByteBudget(PageRoom.MaxBytes, request.Part > 0 ? 1 : FeedRead.MaxKeys), 0L);
        engine.NoteReads(request.Keys.Length);
        engine.Prefetch(request.Keys, isDigestOnly: false);
        foreach (var key in engine.Preloading(request.Keys, key => new(new RecordKey(key))))
        {
            var (own, partition) = (engine.Read(new RecordKey(key)), view.Ring.PartitionOf(key.Token));
            var size = RecordSizes.Of(key, own.Versions);
            if (!room.TryTake(size)) break;
            bytes += size;
            if (!groups.TryGetValue(partition, out var majorities))
                groups[partition] = majorities = ReadQuorums.Of(view, request.Bucket, options.Quorum, partition, ReadPurpose.Feed);
            reads.Add(new MajorityRead(key, majorities, options.Conflicts, own));
            if (Completeness.Counts(gaps, key.Token) && Completeness.Counts(engine.Gaps, key.Token))
                reads[^1].AnsweredSet(view.Self, own);
        }
        return (reads, bytes);
    }

    /// <summary>Continues on any thread.</summary>
    /// <returns>The first reads, each of which has ended: at least one. The others would take too much memory.</returns>
    public async Task<List<MajorityRead>> SettleAsync(List<MajorityRead> reads, ClusterView view)
    {
        var now = system.Scheduler.MonotonicClock;
        ImmutableArray<NodeId> candidates =
        [
            .. view.State.Present.Select(member => member.Id).Where(view.IsHealthy)
                .OrderBy(node => (_lateAt.TryGetValue(node, out var at) && now - at < AvoidLateFor, node != view.Self)),
        ];
        while (true)
        {
            var room = new ByteBudget(2 * PageRoom.MaxBytes);
            reads = [.. reads.TakeWhile(read => room.TryTake(read.Merged.ValueBytes))];
            var batches = NextSteps(reads, candidates);
            if (batches.Count == 0) return reads;
            var responses =
                await Task.WhenAll(batches.Select(batch => AskAsync(batch.Key.Node, batch.Key.Step, [.. batch.Value], view)));
            // One after the other, because a read may be in several batches.
            foreach (var apply in responses) apply();
        }
    }

    private static OrderedDictionary<(NodeId Node, ReplicaStep Step), List<MajorityRead>> NextSteps(
        List<MajorityRead> reads, ImmutableArray<NodeId> candidates)
    {
        var batches = new OrderedDictionary<(NodeId Node, ReplicaStep Step), List<MajorityRead>>();
        foreach (var read in reads)
        {
            foreach (var step in read.Next(candidates))
            {
                if (!batches.TryGetValue(step, out var batch)) batches[step] = batch = [];
                batch.Add(read);
            }
        }
        return batches;
    }

    private async Task<Action> AskAsync(NodeId node, ReplicaStep step, MajorityRead[] reads, ClusterView view)
    {
        var replica = node == view.Self ? ownReplica
            : NodePaths.Of(system, node, view.AddressOf(node)!.Value, NodePaths.Replica);
        var ask = step == ReplicaStep.Write ? WriteAsync(replica, node, reads, view) : ReadAsync(replica, node, step, reads);
        if (await ask.OrNullOnTimeout() is { } apply) return apply;
        _lateAt[node] = system.Scheduler.MonotonicClock;
        return () => { };
    }

    private async Task<Action> ReadAsync(IActorRef replica, NodeId node, ReplicaStep step, MajorityRead[] reads)
    {
        var response = await (step == ReplicaStep.ReadSet
            ? ReplicaReads.ReadAsync(replica, [.. reads.Select(read => read.Key)], Timeout)
            : replica.Ask<ReadAnswers>(new ReadBatch([.. reads.Select(read => new ReadItem(read.Key, null, true))]), Timeout));
        return () =>
        {
            if (response.Answers.Length != reads.Length) return;
            foreach (var (read, answer) in reads.Zip(response.Answers))
            {
                if (answer.Set is { } set) read.AnsweredSet(node, new Record(0, set));
                else if (!answer.IsFailed) read.AnsweredDigest(node, answer.Digest);
            }
        };
    }

    private async Task<Action> WriteAsync(IActorRef replica, NodeId node, MajorityRead[] reads, ClusterView view)
    {
        var mode = view.State.ModeOf(reads[0].Key, settings.Bucket);
        WriteItem[] items = [.. reads.Select(read => new WriteItem(read.Key, read.Merged, null, mode, WriteCause.ReadRepair))];
        var outcomes = await LargeSets.WriteAsync(replica, items, settings.Limits.BatchBytes, Timeout);
        return () =>
        {
            foreach (var (read, outcome) in reads.Zip(outcomes))
                if (outcome != WriteOutcome.Refused) read.Stored(node);
        };
    }
}
