using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Begins the coordination of each request that was admitted. A conditional put and an update of a data type begin with a get.</summary>
/// <param name="maxSiblingBytes">The largest value that fits a frame.</param>
internal sealed class Intake(DynamoSettings settings, RequestChecks checks, TurnClock clock, int maxSiblingBytes)
{
    /// <param name="came">The time at which the request came, on the scheduler's monotonic clock.</param>
    /// <exception cref="BadQuorumException">The request and its bucket together ask for an impossible quorum.</exception>
    /// <exception cref="BadContextException">This cluster did not issue the request's context for the key.</exception>
    public Pending Begin(ClientRequest request, IActorRef client, TimeSpan came, ClusterView view, Effects effects)
    {
        var bucket = checks.OptionsOf(view, request);
        if (request is not PutRequest put) return BeginGet(request, client, came, bucket, view, effects);
        var nowMs = clock.NowMs;
        var pending = PutOf(put, client, came, checks.WriteOf(put, clock, bucket), nowMs, bucket, view, check: null);
        var isConditional = put.Terms is { Condition: not PutCondition.None };
        if (isConditional && (put.IsForwarded || pending.Coordination.First == view.Self))
            return BeginGet(request, client, came, bucket, view, effects);
        if (put.Terms?.Operation is not null && pending.Coordination.Participants[0].Node == view.Self
            && GetCoordination.BeforeUpdate(
                put.Key, put.Quorum.Over(bucket.Quorum), checks.DeadlineOf(put, came), view) is { } read)
        {
            read.Begun(effects);
            return new PendingGet(put, client, came, read);
        }
        pending.Coordination.Begun(put.IsForwarded, isConditional, view, effects);
        return pending;
    }

    /// <param name="puts">More than one, from <see cref="PutGathering"/>.</param>
    /// <returns>The leader of their group; null: one of them is to be refused, and nothing was begun.</returns>
    public PendingPut? BeginTogether(PutRequest[] puts, IActorRef client, TimeSpan came, ClusterView view, Effects effects)
    {
        var (bucket, nowMs) = (checks.OptionsOf(view, puts[0]), clock.NowMs);
        try
        {
            var mints = Arrays.New(puts.Length, out Span<MintItem> places);
            for (var i = 0; i < places.Length; i++)
                places[i] = new MintItem(new Mint(new RecordKey(puts[i].Key), checks.WriteOf(puts[i], clock, bucket), bucket.Conflicts, settings.Limits.RecordBytes));
            var leader = PutOf(puts[0], client, came, mints[0].Mint.Write, nowMs, bucket, view, check: null, new PutGroup(puts, mints, bucket, view));
            leader.Coordination.Begun(isForwarded: false, isConditional: false, view, effects);
            return leader;
        }
        catch (Exception e) when (e is BadQuorumException or BadContextException)
        {
            return null;
        }
    }

    /// <summary>What the key of a conditional put or an update holds was read.</summary>
    /// <returns>The put, begun; null: the condition does not hold.</returns>
    /// <inheritdoc cref="Begin" path="/exception"/>
    public PendingPut? BeginChecked(PendingGet check, Outcome.Found found, ClusterView view, Effects effects, out Outcome.ConditionFailed? failed)
    {
        var put = (PutRequest)check.Request;
        var bucket = checks.OptionsOf(view, put);
        var nowMs = clock.NowMs;
        var write = checks.WriteOf(put, clock, bucket);
        failed = put.Terms!.Condition.WhyNot(found.Merged, write, nowMs) is { } reason ? new Outcome.ConditionFailed(reason, found.Merged) : null;
        if (failed is not null) return null;
        if (put.Terms.Operation is not null)
        {
            // The bucket may have become last-write-wins during the read, and an update must never be restamped.
            var update = PutOf(
                put, check.Client, check.Came, write, nowMs, bucket with { Conflicts = ConflictMode.Siblings }, view,
                check: null, observed: found.Merged);
            update.Coordination.Begun(put.IsForwarded, isConditional: false, view, effects);
            return update;
        }
        // Another node may have carried it out already, when the client resends it: what is stored here now replaces that copy, and what the copy replaced.
        if (found.Merged.Holding(put.WriteId) is { } copy) write = write with { Context = found.Merged.SeenBy(write.Context, copy.Dot) };
        // Of an absent key only tombstones are left, and the put replaces them.
        else if (put.Terms.Condition == PutCondition.IfAbsent) write = write with { Context = write.Context.Join(found.Merged.Clock) };
        var pending = PutOf(
            put, check.Client, check.Came, write, nowMs, bucket, view,
            new ConditionCheck(view.Self, check.Coordination.First == view.Self, found.Answered));
        pending.Coordination.Begun(isForwarded: true, isConditional: true, view, effects);
        return pending;
    }

    private PendingGet BeginGet(ClientRequest request, IActorRef client, TimeSpan came, BucketOptions bucket, ClusterView view, Effects effects)
    {
        var get = new GetCoordination(request.Key, request.Quorum.Over(bucket.Quorum), bucket.Conflicts, checks.DeadlineOf(request, came), view);
        get.Begun(effects);
        return new PendingGet(request, client, came, get);
    }

    private PendingPut PutOf(
        PutRequest put, IActorRef client, TimeSpan came, Write write, long nowMs, BucketOptions bucket, ClusterView view, ConditionCheck? check, PutGroup? group = null,
        VersionSet? observed = null)
    {
        var coordination = new PutCoordination(put.Key, put.Quorum.Over(bucket.Quorum), write.Context, checks.DeadlineOf(put, came), view);
        var terms = put.Terms is not { } asked ? null : new MintTerms(
            nowMs, asked.Condition, asked.Operation, settings.Limits.Requests.MaxValueBytes, asked.IsAgain)
        {
            Observed = observed ?? VersionSet.Empty,
            KeepsExpiry = asked.KeepsExpiry,
            MaxMergedBytes = maxSiblingBytes,
        };
        return new PendingPut(put, client, came, coordination, write, bucket.Conflicts, terms) { Check = check, Group = group };
    }
}
