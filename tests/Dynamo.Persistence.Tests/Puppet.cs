using Akka.Actor;
using Akka.Persistence;

namespace Dynamo.Persistence.Tests;

/// <summary>A persistent actor that runs the actions that it is sent, and reports everything else.</summary>
public sealed class Puppet(string id, Recovery recovery, IActorRef observer) : UntypedPersistentActor
{
    public override string PersistenceId => id;

    public override Recovery Recovery => recovery;

    public void Write(params object[] events) => PersistAllAsync(events, _ => observer.Tell(LastSequenceNr));

    protected override void OnCommand(object message)
    {
        if (message is Action<Puppet> action) action(this);
        else observer.Tell(message);
    }

    protected override void OnRecover(object message) => observer.Tell(message switch
    {
        RecoveryCompleted => LastSequenceNr,
        SnapshotOffer offer => $"[{offer.Snapshot}]",
        _ => $"{message}{LastSequenceNr}",
    });

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => observer.Tell(cause);

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => observer.Tell(cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => observer.Tell(reason);
}
