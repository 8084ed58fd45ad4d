using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>Tells a node's actors how far a client is behind in reading its responses.</summary>
internal static class ClientBacklog
{
    /// <returns>Unsent bytes; null if the actor is not behind a client's connection.</returns>
    public static long? Of(IActorRef? client) => (client as DirectRef)?.Connection?.ClientBacklog;
}
