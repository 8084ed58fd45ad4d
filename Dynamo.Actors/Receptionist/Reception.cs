using Akka.Actor;
using Akka.Event;
using Dynamo.Protocol;

namespace Dynamo.Actors.Receptionist;

/// <summary>
/// An actor system's receptionist. It can be there before the node, whose store takes a while to open: requests that come so early are refused, and not lost.
/// </summary>
internal sealed class Reception : IExtension
{
    private Reception(ExtendedActorSystem system)
    {
        Receptionist = system.SystemActorOf(ReceptionistActor.Props(), NodePaths.Receptionist);
        // Here, and not when it has started: what comes meanwhile waits in its mailbox.
        system.EventStream.Subscribe(Receptionist, typeof(DeadLetter));
    }

    public IActorRef Receptionist { get; }

    /// <summary>Starts the receptionist, unless the system has it already.</summary>
    public static Reception Open(ActorSystem system) => (Reception)system.RegisterExtension(Provider.Instance);

    private sealed class Provider : ExtensionIdProvider<Reception>
    {
        public static readonly Provider Instance = new();

        public override Reception CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
