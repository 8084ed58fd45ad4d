using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Feeds;

/// <summary>
/// Serves consumers' reads a few at a time. Every consumer asks for a change at the same moment, and their sets together
/// would crowd the writes out of the connections between nodes. Only the feed actor's turns may touch it.
/// </summary>
internal sealed class FeedReadQueue(DynamoSettings settings, MajorityReads majorities, ExpiryClock clock, IActorContext actor)
    : IDisposable
{
    private const int MaxRunning = 4;
    private const int KeyOverhead = 64;

    private readonly ContextToken _tokens = new(settings.Cluster.Secret.AsSpan());
    private readonly InFlightBudget _memory = InFlightBudget.Of(actor.System);
    private readonly Queue<Call> _waiting = [];
    private readonly HashSet<Call> _running = new(ReferenceEqualityComparer.Instance);

    public required ClusterView View { get; set; }

    private TimeSpan Now => actor.System.Scheduler.MonotonicClock;

    public void Add(FeedRead request, IActorRef consumer)
    {
        var call = new Call(request, consumer, _memory.Open(), Now);
        if (call.Lease.TryAdmit(request.Keys.Sum(key => key.Encoded.Length + KeyOverhead))) _waiting.Enqueue(call);
        else Reply(call, FeedRefusals.NoMemory(View.Self));
        StartWaiting();
    }

    public void Take(Ended ended)
    {
        // After a restart of the actor, the call is unknown and its lease is disposed.
        var (call, view, reads, failure) = ended;
        _running.Remove(call);
        Reply(call, reads is null ? new FeedRefused(failure) : StatesOf(call.Request, view, reads));
        StartWaiting();
    }

    public void Dispose()
    {
        foreach (var call in _waiting.Concat(_running)) call.Lease.Dispose();
    }

    private static void Reply(Call call, IWireMessage response)
    {
        call.Consumer.Tell(response);
        call.Lease.Dispose();
    }

    private void StartWaiting()
    {
        while (_running.Count < MaxRunning && _waiting.TryDequeue(out var call))
        {
            var refusal = Now - call.ArrivedAt > settings.Request.Timeout
                ? new FeedRefused($"node {View.Self} has too many feed consumers")
                : FeedRefusals.Of(call.Request, call.Consumer, View, settings) ?? Start(call);
            if (refusal is not null) Reply(call, refusal);
        }
    }

    /// <returns>Null: the read runs.</returns>
    private FeedRefused? Start(Call call)
    {
        try
        {
            var ((reads, bytes), view) = (majorities.Begin(call.Request, View), View);
            // The own records, and the response.
            if (!call.Lease.TryAdmit(2 * bytes)) return FeedRefusals.NoMemory(view.Self);
            _running.Add(call);
            majorities.SettleAsync(reads, view).PipeTo(
                actor.Self, success: ended => new Ended(call, view, ended),
                failure: e => new Ended(call, view, null, e.Message));
            return null;
        }
        catch (StoreException e)
        {
            return FeedRefusals.Unreadable(View.Self, e);
        }
    }

    private IWireMessage StatesOf(FeedRead request, ClusterView view, List<MajorityRead> reads)
    {
        // The new owners may have copied a partition before the write-back arrived.
        if (!ReferenceEquals(view, View) && LayoutOf(view) != LayoutOf(View))
            return new FeedRefused("the ring or N has changed during a read");
        if (reads[0].Shortfall is var (step, needed, had))
        {
            var partition = view.Ring.PartitionOf(reads[0].Key.Token);
            return new FeedRefused($"{had} of the {needed} primaries needed for partition {partition} "
                + (step == ReplicaStep.Write ? "took a write" : $"are complete and respond to node {view.Self}"));
        }
        var (rules, nowMs) = (view.State.OptionsOf(request.Bucket, settings.Bucket).Quorum, clock.NowMs);
        var majority = QuorumRules.Majority(rules.N);
        var hasSettledUpdates = majority >= UnsettledUpdates.Settling(rules) && view.State.Ring.IsSettled;
        var (states, room) = (ImmutableArray.CreateBuilder<FeedState>(), new ByteBudget(2 * PageRoom.MaxBytes));
        foreach (var read in reads.TakeWhile(read => read.IsSettled))
        {
            var got = GetReply.Of(read.Key, new(read.Merged, majority), hasSettledUpdates, _tokens, nowMs);
            var bytes = Replies.SizeOf(got);
            if (!room.TryTake(bytes)) break;
            // After a change there may be fewer parts. The consumer sees another state then, and starts again.
            if (bytes > RecordSizes.SliceBytes) got = Replies.PartsOf(got).Where((_, part) => part <= request.Part).Last();
            states.Add(new FeedState(read.StateAt(nowMs), got));
        }
        NodeMetrics.FeedReads.Add(states.Count);
        return new FeedStates(states.DrainToImmutable());

        ulong LayoutOf(ClusterView of) => FeedLayout.Of(of.State, request.Bucket, settings.Bucket).Id;
    }

    internal sealed record Call(FeedRead Request, IActorRef Consumer, InFlightBudget.Lease Lease, TimeSpan ArrivedAt);

    /// <summary>Sent to the feed actor, for <see cref="Take"/>.</summary>
    /// <param name="Reads">Null: they have failed.</param>
    internal sealed record Ended(Call Call, ClusterView View, List<MajorityRead>? Reads, string Failure = "");
}
