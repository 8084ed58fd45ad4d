using System.Diagnostics;
using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Quorum;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>A request in flight at this coordinator: its coordination, and the data needed to carry out the effects.</summary>
internal abstract class Pending(IActorRef client, TimeSpan came) : Indexed, IAsker
{
    public IActorRef Client { get; } = client;

    /// <summary>The time at which the request came. This and the next are on the scheduler's monotonic clock.</summary>
    public TimeSpan Came { get; } = came;

    /// <summary>The time at which its coordination began: later, if it waited for its turn.</summary>
    public TimeSpan Began { get; set; }

    /// <summary>Of the coordination; null: nobody traces it.</summary>
    public Activity? Span { get; private set; }

    public abstract ClientRequest Request { get; }

    public abstract Coordination Coordination { get; }

    /// <summary>The requests that its coordination serves: more than one while it leads a <see cref="PutGroup"/>.</summary>
    public virtual int Count => 1;

    /// <inheritdoc cref="Count"/>
    public virtual IEnumerable<ClientRequest> Requests => [Request];

    public bool IsAwaited(int place) => Coordination.IsAwaited(place);

    public void BeginSpan(NodeId self) => Span = NodeTraces.Coordinate(Request, self);

    /// <summary>The client has its answer.</summary>
    public void EndSpan(Outcome outcome)
    {
        if (Span is not null) TraceParent.End(Span, outcome.IsFailure || outcome.IsRefusal ? outcome.GetType().Name : null);
    }

    /// <param name="what">See <see cref="NodeTraces.Ask"/>.</param>
    public Purpose PartOf(int place, string what) =>
        new(this, place, Request.Trace is null ? null : NodeTraces.Ask(TraceParent.Of(Span) ?? Request.Trace, what, Coordination.Participants[place].Node));

    /// <summary>For the participant's own part of the trace.</summary>
    public TraceParent? TraceOf(Purpose part) => TraceParent.Of(part.Span) ?? Request.Trace;
}

/// <param name="request">A get, or a conditional put or update: what the key holds is read before it.</param>
internal sealed class PendingGet(ClientRequest request, IActorRef client, TimeSpan came, GetCoordination coordination) : Pending(client, came)
{
    public override ClientRequest Request { get; } = request;

    public override GetCoordination Coordination { get; } = coordination;

    public ReadItem ItemFor(Purpose part, bool digestOnly) =>
        new(Request.Key, Coordination.Participants[part.Place].FallbackFor, digestOnly) { Trace = TraceOf(part) };

    /// <param name="conflicts">The bucket's current conflict mode.</param>
    public WriteItem Repair(ConflictMode conflicts) => new(Request.Key, Coordination.Merged, null, conflicts, WriteCause.ReadRepair);
}

/// <param name="terms">Null: a plain put or delete.</param>
internal sealed class PendingPut(
    PutRequest request, IActorRef client, TimeSpan came, PutCoordination coordination, Write write, ConflictMode conflicts, MintTerms? terms) : Pending(client, came)
{
    /// <summary>How the condition was checked; null: the put has none.</summary>
    public ConditionCheck? Check { get; init; }

    public override PutRequest Request { get; } = request;

    public override PutCoordination Coordination { get; } = coordination;

    /// <summary>The group that it leads, or led until that was split; null: none.</summary>
    public PutGroup? Group { get; init; }

    /// <summary>The group that it leads now; null: none.</summary>
    public PutGroup? Whole => Group is { Members: null } ? Group : null;

    public override int Count => Whole?.Requests.Length ?? 1;

    public override IEnumerable<ClientRequest> Requests => Whole?.Requests ?? base.Requests;

    /// <param name="recordBytes">Record size limit, for the coordinator's copy of the key or, as a fallback, for the hint.</param>
    public MintItem MintItem(Purpose part, int recordBytes, StampAgain? again) =>
        new(new Mint(new RecordKey(Request.Key, Coordination.Participants[0].FallbackFor), write, conflicts, recordBytes, again, terms)) { Trace = TraceOf(part) };

    /// <summary>The version set that the node's own store made of the write.</summary>
    public WriteItem ItemFor(NodeId? hintFor, TraceParent? trace = null) => new(Request.Key, Coordination.Stored!, hintFor, conflicts, WriteCause.Put) { Trace = trace };
}
