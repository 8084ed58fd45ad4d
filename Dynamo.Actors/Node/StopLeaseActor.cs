using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>Grants and releases each <see cref="StopLease"/>, and responds once the store has the change.</summary>
/// <param name="run">The node's start by the wall clock, which identifies this process.</param>
/// <param name="startedAtMs">The node's start by the monotonic clock.</param>
internal sealed class StopLeaseActor(IStorageEngine engine, long run, long startedAtMs) : UntypedActor
{
    private const string SavedName = "stop-leases";
    private (ImmutableArray<StopLease> Grants, long AtMs)? _last;

    private static long WallMs => Context.System.Scheduler.Now.ToUnixTimeMilliseconds();

    public static Props Props(IStorageEngine engine, long run, long startedAtMs) =>
        Akka.Actor.Props.Create(() => new StopLeaseActor(engine, run, startedAtMs));

    protected override void OnReceive(object message)
    {
        try
        {
            if (message is StopLeaseRequest request) Apply(request.Lease);
            else Unhandled(message);
        }
        catch (Exception e) when (e is StoreException or MalformedBytesException)
        {
            Sender.Tell(new AdminRefused(e.Message));
        }
    }

    private void Apply(StopLease? lease)
    {
        var nowMs = (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;
        var before = _last is { } last ? StopLease.Aged(last.Grants, nowMs - last.AtMs) : Load();
        var response = new StopLeases(run, nowMs - startedAtMs, lease?.ApplyTo(before) ?? before);
        _last = (response.Grants, nowMs);
        // Callers poll and renew, so only a new grant is logged.
        if (response.Grants.Length > before.Length)
            ChangeLog.Add(Context.System, Context.GetLogger(), Sender, new StopLeaseRequest(lease), response);
        if (lease is null) Sender.Tell(response);
        else SaveAsync(response.Grants).PipeTo(Sender, Self, () => response, e => new AdminRefused(e.GetBaseException().Message));
    }

    // Only the wall clock can tell how long the node was down.
    private ImmutableArray<StopLease> Load()
    {
        if (engine.GetMeta(SavedName) is not { } saved) return [];
        var from = new ByteReader(saved);
        return StopLease.Aged(from.List(StopLeaseCodec.ReadLease), WallMs - from.Signed());
    }

    private Task SaveAsync(ImmutableArray<StopLease> grants)
    {
        var to = new ByteWriter();
        to.List(grants, grant => StopLeaseCodec.WriteLease(to, grant));
        to.Signed(WallMs);
        return engine.SetMetaAsync(SavedName, to.ToArray());
    }
}
