using System.Diagnostics;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// A get or put in flight. Its <see cref="Coordination"/> decides; this class executes the effects and feeds the
/// replicas' responses back.
/// </summary>
internal abstract class QuorumRequest(RequestContext context, ClientCall call) : Indexed
{
    private Activity? _span;

    public ClientCall Call { get; } = call;
    public abstract Coordination Coordination { get; }
    protected RequestContext Context { get; } = context;
    protected TimeSpan StartedAt { get; } = context.Now;
    protected List<Effect> Effects { get; } = [];
    protected StorageKey Key => Call.Request.Key;
    protected BucketOptions Bucket => Context.OptionsOf(Key.Bucket);

    public void CheckDeadline()
    {
        Coordination.TimePassed(Context.Now, Effects);
        RunEffects();
    }

    /// <summary>Registers the request and executes its first effects.</summary>
    protected void Begin()
    {
        Context.Quorums.Add(this);
        Context.Admission.Acquire(Call);
        _span = NodeTraces.Coordinate(Call.Request, Context.View.Self);
        RunEffects();
    }

    /// <summary>Executes the effects in order, including any that are appended meanwhile.</summary>
    protected void RunEffects()
    {
        Context.Current = this;
        for (var i = 0; i < Effects.Count; i++)
        {
            switch (Effects[i])
            {
                case Effect.Reply { Outcome: var outcome }:
                    if (_span is not null)
                        TraceParent.End(_span, outcome.IsFailure || outcome.IsRefusal ? outcome.GetType().Name : null);
                    if (outcome.IsMeasured) Context.Node.Pace.Record(Context.Now - StartedAt);
                    Context.Admission.Release(Call, StartedAt, outcome);
                    Decided(WithMissingNodes(outcome));
                    break;
                case Effect.Done:
                    Context.Quorums.Remove(this);
                    if (!Coordination.IsReplied) Context.Admission.Release(Call, StartedAt, outcome: null);
                    break;
                case var effect: Run(effect); break;
            }
        }
        Effects.Clear();
        Context.Current = null;
    }

    protected abstract void Run(Effect effect);

    protected abstract void Decided(Outcome outcome);

    /// <param name="reply">Null: the outcome is a failure.</param>
    protected void Reply(Outcome outcome, ClientReply? reply = null)
    {
        Context.Node.Meter.Answered(Call.Request, outcome, Context.Now - Call.ArrivedAt);
        if (!outcome.IsRefusal) AddToTop(outcome);
        var held = outcome is Outcome.ConditionFailed failed ? Seal(failed.Held) : [];
        Context.Replies.Add(Call, reply ?? Context.Replies.FailureOf(Call.Request.Id, outcome, held));
    }

    protected byte[] Seal(VersionSet set) => set.IsEmpty ? [] : Context.Tokens.Seal(set.Clock, Key);

    /// <summary>Starts the span of one participant's ask, if the client traces the request.</summary>
    protected (Activity? Span, TraceParent? Trace) TraceAsk(string operation, int place)
    {
        if (Call.Request.Trace is not { } trace) return default;
        var span = NodeTraces.Ask(TraceParent.Of(_span) ?? trace, operation, Coordination.Participants[place].Node);
        return (span, TraceParent.Of(span) ?? trace);
    }

    /// <summary>Call first for each response.</summary>
    /// <returns>False: the request is over.</returns>
    protected bool Resume(Activity? span, bool isFailed)
    {
        if (span is not null) TraceParent.End(span, isFailed ? "timed out or rejected" : null);
        Context.Current = this;
        return !Coordination.IsOver;
    }

    private Outcome WithMissingNodes(Outcome outcome) => outcome switch
    {
        Outcome.NotMet notMet => notMet with { Reason = notMet.Reason + MissingNodes() },
        Outcome.OwnStoreLate late => late with { Reason = late.Reason + MissingNodes() },
        _ => outcome,
    };

    private string MissingNodes() => NodeNames.MissingIn(Key.Bucket, Coordination.MissingPrimaries(Context.Now));

    protected virtual void AddToTop(Outcome outcome)
    {
        var record = (outcome as Outcome.Found)?.Merged ?? (Coordination as PutCoordination)?.Stored ?? VersionSet.Empty;
        var (size, siblings) = outcome is Outcome.TooLarge full
            ? (full.Bytes, full.Siblings) : (record.ValueBytes, record.Siblings.Length);
        var bytes = Call.Request switch
        {
            PutRequest put => put.ContentBytes,
            GetRequest { IsContextOnly: true } => 0,
            _ => size,
        };
        Context.AddToTop(Key, bytes, size, siblings);
    }
}
