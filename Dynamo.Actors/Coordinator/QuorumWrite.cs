using System.Numerics;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Requests;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>What a single put and a page of puts share.</summary>
/// <param name="seen">The writes that the writer has seen.</param>
internal abstract class QuorumWrite(RequestContext context, ClientCall call, BucketOptions bucket, CausalContext seen)
    : QuorumRequest(context, call)
{
    public override PutCoordination Coordination { get; } =
        new(call.Request.Key, call.Request.Quorum.Over(bucket.Quorum), seen, call.Deadline, context.View);

    public virtual void PlanChanged()
    {
        Coordination.PlanChanged(Context.View, Effects);
        RunEffects();
    }

    /// <exception cref="BadContextException">The item's context is invalid.</exception>
    protected static Write WriteOf(RequestContext context, PageItem item, ulong writeId, BucketOptions bucket)
    {
        var ttlMs = item.IsDelete ? 0 : item.TtlMs ?? bucket.TtlMs;
        return new Write(
            context.Tokens.Open(item.Context, item.Key, out var seenUpdates), item.Value, item.IsDelete, writeId,
            context.System.Scheduler.Now.ToUnixTimeMilliseconds(), ttlMs == 0 ? 0 : context.Clock.TtlStartMs + ttlMs)
        {
            Content = item.Content,
            SeenUpdates = seenUpdates,
        };
    }

    // After the deadline a refill no longer waits for this write, so an acknowledgement completes no quorum. The sweep
    // alone would come too late in a process that was paused.
    protected void FailIfOverdue() => Coordination.TimePassed(Context.Now, Effects);

    /// <summary>Keeps another delivery of a write that was refused from becoming a write.</summary>
    protected void NoteOutcome(Outcome outcome)
    {
        var (request, recent) = ((WriteRequest)Call.Request, Context.Admission.RecentWrites);
        if (outcome.IsRefusal) recent.Refused(request.WriteId, request.Id);
        if (outcome is Outcome.NotStored) recent.NotStored(request.WriteId, request.Id);
    }

    protected void Warn(int siblings, int limit)
    {
        NodeMetrics.SiblingWarnings.Add(1, Context.Node.Meter.BucketTag(Key.Bucket));
        Context.Parent.Tell(new ManySiblings(Key.Bucket, limit));
        // Logs with exponential back-off: at 1, 2, 4, … siblings over the limit.
        if (!BitOperations.IsPow2(siblings - limit)) return;
        Context.Log.Warning(
            "a key of bucket {0} has {1} siblings, more than {2}: check that writers send contexts; "
            + "'dynamo admin top' names the key", Key.Bucket, siblings, limit);
    }
}
