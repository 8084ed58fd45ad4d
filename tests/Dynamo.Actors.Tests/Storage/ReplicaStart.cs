using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

internal static class ReplicaStart
{
    /// <summary>Starts a storage replica and its reader, as a node does.</summary>
    public static IActorRef StartReplica(this IActorRefFactory actors, IStorageEngine engine, string? name = null, int answerBytes = RecordReads.UsualBytes)
    {
        var reader = actors.ActorOf(ReplicaReader.Props(Given.N1, engine, new HintsUnderWay(), answerBytes));
        return actors.ActorOf(StorageReplica.Props(Given.N1, engine, [reader], reader, answerBytes, TimeSpan.FromSeconds(3)), name);
    }
}
