using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Dynamo.Core.Storage;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// Records the exceptions that a process logs as errors. A supervisor restarts the actor, and retries hide most such
/// defects from the history.
/// </summary>
internal sealed class CrashWatcher(SimProcess process, ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.RootPath / "crash-watcher";

    public override IActorRefProvider Provider => system.Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is Error { Cause: { } cause } error && !IsFault(cause) && !IsFailedCleanup(error))
            process.World.Crashes.Add($"at {process.World.Now.TotalSeconds:0.000} s, {process.Name}: {error.Message}: {cause}");
    }

    // Akka.Persistence deletes a snapshot that it could not save, and logs if the same fault fails that too.
    private static bool IsFailedCleanup(Error error) =>
        error is { Message: "DeleteAsync operation after SaveSnapshot failure failed.", Cause.InnerException: { } cause }
        && Journals.Incarnation.IsExpected(cause);

    // Faults of the disk and the network are part of the run. Akka.Remote's exceptions have no public base class.
    private static bool IsFault(Exception cause) => cause is ActorInitializationException or AggregateException
        ? cause.InnerException is { } inner && IsFault(inner)
        : cause is StoreException or OperationCanceledException || cause.GetType().Assembly == typeof(RemoteSettings).Assembly;
}
