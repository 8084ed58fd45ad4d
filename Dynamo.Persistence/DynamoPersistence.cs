using Akka.Actor;
using Akka.Configuration;
using Dynamo.Client;

namespace Dynamo.Persistence;

/// <summary>Sets up the journal and the snapshot store in a program that does not use Akka.Hosting.</summary>
public static class DynamoPersistence
{
    /// <summary>The journal's plugin id, for <c>akka.persistence.journal.plugin</c>.</summary>
    public const string JournalId = "akka.persistence.journal.dynamo";

    /// <summary>The snapshot store's plugin id, for <c>akka.persistence.snapshot-store.plugin</c>.</summary>
    public const string SnapshotStoreId = "akka.persistence.snapshot-store.dynamo";

    /// <summary>The plugins' default settings, for <c>WithFallback</c>.</summary>
    public static Config DefaultConfig { get; } =
        ConfigurationFactory.FromResource("persistence.conf", typeof(DynamoPersistence).Assembly);

    /// <summary>Gives a client to the journals that have no connection string. Call it before they start.</summary>
    /// <param name="system">The system of the persistent actors.</param>
    /// <param name="client">Stays open when the system terminates.</param>
    public static void UseClient(ActorSystem system, IDynamoClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        Backends.Of(system).Client = client;
    }
}
