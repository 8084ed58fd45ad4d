using System.Numerics;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Background;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Carries out the effects of a request.</summary>
/// <param name="coordinator">Is told what the key of a conditional put holds.</param>
/// <param name="pending">All requests in flight.</param>
internal sealed class EffectRunner(
    DynamoSettings settings, IActorRef coordinator, RequestChecks checks, ReplicaAsks asks, Replies replies, Relays relays, RecentWrites recentWrites, LastWrites lastWrites,
    IndexedSet<Pending> pending, PutGroups groups, PaceController pace, Capacity capacity, LargePuts largePuts, RequestMeter meter, ILoggingAdapter log)
{
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);

    public void Use(ClusterView view) => _view = view;

    /// <summary>The put begins soon: see <see cref="Expected"/>.</summary>
    public void Expect(PutRequest put)
    {
        recentWrites.Expect(put.WriteId);
        lastWrites.Expect(put.Key);
    }

    /// <summary>The client has its answer, and the key was written since the get began: the replicas that still answer have the write, and seem to differ.</summary>
    public bool IsOvertaken(PendingGet get) => get.Coordination.IsReplied && lastWrites.MayBeSince(get.Request.Key, get.Began);

    /// <summary>Follows a request, whose first effects are given, until it is over.</summary>
    public void Begin(Pending request, Effects effects, TimeSpan now)
    {
        pending.Add(request);
        request.Began = now;
        for (var left = request.Count; left > 0; left--) capacity.Began(now);
        if (request.Request is PutRequest { IsLarge: true } put) largePuts.Began(request.Client, put.Value.Length, now);
        request.BeginSpan(_view.Self);
        Run(request, effects, now);
    }

    /// <summary>Carries out the effects in order and empties the list. A full lane raises an event of its own, whose effects are appended.</summary>
    public void Run(Pending request, Effects effects, TimeSpan now)
    {
        for (var i = 0; i < effects.Count; i++)
        {
            switch (effects[i])
            {
                case Effect.Reply reply: Reply(request, reply.Outcome, now); break;
                case Effect.Done: End(request, now); break;
                case var effect when request is PendingGet get: Run(get, effect, effects, now); break;
                case var effect when request is PendingPut { Whole: { } group } leader:
                    if (!groups.TryRun(leader, group, effect, now)) RunApart(leader, effects, i, now);
                    break;
                case var effect: Run((PendingPut)request, effect, effects, now); break;
            }
        }
        effects.Clear();
    }

    // Each put carries out on its own what is left of its leader's effects.
    private void RunApart(PendingPut leader, Effects effects, int from, TimeSpan now)
    {
        var left = effects.Skip(from).ToArray();
        effects.Clear();
        foreach (var member in groups.Split(leader))
        {
            foreach (var effect in left) effects.Add(effect);
            Run(member, effects, now);
        }
    }

    private void Run(PendingGet get, Effect effect, Effects effects, TimeSpan now)
    {
        switch (effect)
        {
            case Effect.AskWhole ask: Ask(get, ask.Place, digestOnly: false, effects, now); break;
            case Effect.AskDigest ask: Ask(get, ask.Place, digestOnly: true, effects, now); break;
            case Effect.AskSlices ask:
                var part = get.PartOf(ask.Place, "read");
                asks.ReadInSlices(get.Coordination.Participants[ask.Place].Node, get.ItemFor(part, digestOnly: false), part);
                break;
            case Effect.Repair repair:
                asks.TryWrite(
                    get.Coordination.Participants[repair.Place].Node, get.Repair(checks.OptionsOf(_view, get.Request).Conflicts), Purpose.Mending);
                break;
            default: throw new NotSupportedException($"{effect} is not an effect of a get");
        }
    }

    private void Run(PendingPut put, Effect effect, Effects effects, TimeSpan now)
    {
        switch (effect)
        {
            case Effect.Mint: Mint(put, effects, now); break;
            case Effect.Restamp restamp: Mint(put, effects, now, restamp.Again); break;
            case Effect.Renew renew: Renew(put, renew.Place); break;
            case Effect.Store store: Store(put, store.Place, effects, now); break;
            case Effect.ForwardToIncoming forward: Forward(put, forward.Node, effects); break;
            case Effect.KeepHint keep: asks.TryWrite(_view.Self, put.ItemFor(hintFor: keep.Node), Purpose.Mending); break;
            case Effect.PassOn to: PassOn(put, to.Node, now); break;
            case Effect.WarnOfSiblings warning: Warn(put.Request.Key, warning); break;
            default: throw new NotSupportedException($"{effect} is not an effect of a put");
        }
    }

    private void Reply(Pending request, Outcome outcome, TimeSpan now)
    {
        request.EndSpan(outcome);
        Ended(request, outcome, now);
        if (outcome.IsMeasured) pace.Record(now - request.Began, request.Count);
        if (request is PendingGet { Request: PutRequest } check)
        {
            ReplyToCheck(check, outcome);
            return;
        }
        Answer(request, outcome);
    }

    private void Answer(Pending request, Outcome outcome)
    {
        if (outcome.IsRefusal && request is PendingPut { Request: var put }) recentWrites.Refused(put.WriteId, put.Id);
        replies.Add(request, outcome);
    }

    private void End(Pending request, TimeSpan now)
    {
        pending.Remove(request);
        if (!request.Coordination.IsReplied) Ended(request, null, now);
    }

    private void Ended(Pending request, Outcome? outcome, TimeSpan now)
    {
        for (var left = request.Count; left > 0; left--) capacity.Ended(request.Began, isAnswered: outcome is { IsRefusal: false });
        if (request.Request is PutRequest { IsLarge: true }) largePuts.Ended(now);
        else if (outcome is not Outcome.Found { Merged.ValueBytes: >= LargePuts.LeastBytes }) largePuts.AnsweredSmall(request.Client, now);
    }

    private void ReplyToCheck(PendingGet check, Outcome outcome)
    {
        var isUpdate = check.Request is PutRequest { Terms.Operation: not null };
        var cause = isUpdate ? RequestFailed.NotRead : RequestFailed.NotChecked;
        if (outcome is Outcome.Found found) coordinator.Tell(new ConditionRead(check, found));
        else if (outcome is Outcome.NotMet notMet) replies.Add(check, notMet with { Reason = $"{cause}: {notMet.Reason}" });
        else replies.Add(check, outcome);
    }

    private void Ask(PendingGet get, int place, bool digestOnly, Effects effects, TimeSpan now)
    {
        var (node, part) = (get.Coordination.Participants[place].Node, get.PartOf(place, "read"));
        if (!asks.TryRead(node, get.ItemFor(part, digestOnly), part)) get.Coordination.NoRoom(place, now, _view, effects);
    }

    private void Mint(PendingPut put, Effects effects, TimeSpan now, StampAgain? again = null)
    {
        lastWrites.Wrote(put.Request.Key, now);
        var part = put.PartOf(0, "mint");
        if (asks.TryMint(put.MintItem(part, settings.Limits.RecordBytes, again), part)) recentWrites.Begun(put.Request.WriteId);
        else put.Coordination.NoRoomToMint(effects);
    }

    private void Store(PendingPut put, int place, Effects effects, TimeSpan now)
    {
        var (to, part) = (put.Coordination.Participants[place], put.PartOf(place, "write"));
        if (!asks.TryWrite(to.Node, put.ItemFor(to.FallbackFor, put.TraceOf(part)), part)) put.Coordination.NoRoom(place, now, _view, effects);
    }

    private void Renew(PendingPut put, int place)
    {
        var to = put.Coordination.Participants[place];
        asks.TryWrite(to.Node, put.ItemFor(to.FallbackFor), Purpose.Mending);
    }

    private void Forward(PendingPut put, NodeId node, Effects effects)
    {
        if (!asks.TryWrite(node, put.ItemFor(hintFor: null), new Purpose(new Purpose.Incoming(put, node)))) put.Coordination.IncomingAnswered(node, isTaken: false, effects);
    }

    private void PassOn(PendingPut put, NodeId first, TimeSpan now)
    {
        recentWrites.PassedOn(put.Request.WriteId, put.Request.Id);
        var replicas = PreferenceList.Choose(_view.Ring, _view.Ring.PartitionOf(put.Request.Key.Token), put.Coordination.Participants.Length, _view.IsHealthy);
        if (!relays.TryPassOn(put, first, replicas.Select(p => p.Node), checks.DeadlineOf(put.Request, now))) Answer(put, new Outcome.NoReplica());
    }

    private void Warn(StorageKey key, Effect.WarnOfSiblings warning)
    {
        NodeMetrics.SiblingWarnings.Add(1, meter.BucketTag(key.Bucket));
        // One more, two more, four more: not a line for each write.
        if (!BitOperations.IsPow2(warning.Siblings - warning.Limit)) return;
        log.Warning("key {0} has {1} siblings, more than {2}: check that writers send contexts", key, warning.Siblings, warning.Limit);
    }
}
