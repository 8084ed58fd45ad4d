using Akka.Actor;
using Dynamo.Actors.Links;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// Stops a node after its drain and handoff, and reports when it has ended. (Akka.NET's <c>GracefulStop</c> continues on the
/// thread pool.)
/// </summary>
internal sealed class EndWatcher(IActorRef target, Action ended) : UntypedActor
{
    public static Props Props(IActorRef target, Action ended) => Akka.Actor.Props.Create(() => new EndWatcher(target, ended));

    protected override void PreStart()
    {
        Context.Watch(target);
        target.Tell(new DrainRequest(IsOn: true));
        target.Tell(new PrepareStop());
        Context.SetReceiveTimeout(TimeSpan.FromSeconds(3));
    }

    protected override void OnReceive(object message)
    {
        if (message is PrepareStop or ReceiveTimeout) target.Tell(PoisonPill.Instance);
        if (message is not Terminated) return;
        Context.Stop(Self);
        ended();
    }
}
