using Akka.Actor;
using Akka.Event;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// Records the exceptions that a process logs as errors. A supervisor restarts the actor, and retries hide most such
/// defects from the history. It is no actor, so that it adds no turn to a run.
/// </summary>
internal sealed class CrashWatcher(SimProcess process, ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.RootPath / "crash-watcher";

    public override IActorRefProvider Provider => system.Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        // Faults of the disk and the network are part of the run, and have other types.
        if (message is Error { Cause: SystemException cause and not OperationCanceledException } error)
            process.World.Crashes.Add($"at {process.World.Now.TotalSeconds:0.000} s, {process.Name}: {error.Message}: {cause}");
    }
}
