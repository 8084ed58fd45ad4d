using System.Text.Json;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace Dynamo.Persistence;

/// <summary>Sets up persistence in an Akka.Hosting application.</summary>
public static class DynamoPersistenceHosting
{
    /// <summary>Adds the journal and the snapshot store with their health checks, and the read journal.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="connectionString">For a client of the journal's own; null: that of <c>AddDynamoClient</c>.</param>
    /// <param name="bucket">
    /// Holds the events and snapshots. Each application needs its own. Null: HOCON must name it, or the start fails.
    /// </param>
    /// <param name="journal">Adds event adapters.</param>
    /// <param name="isDefault">False: only the actors that name the plugins' ids use them.</param>
    public static AkkaConfigurationBuilder WithDynamoPersistence(
        this AkkaConfigurationBuilder builder, string? connectionString = null, string? bucket = null,
        Action<AkkaPersistenceJournalBuilder>? journal = null, bool isDefault = true)
    {
        Set("connection-string", connectionString);
        Set("bucket", bucket);
        return builder
            .WithJournalAndSnapshot(
                new JournalPlugin(isDefault), new SnapshotPlugin(isDefault), Configure,
                snapshots => snapshots.WithHealthCheck())
            .AddHocon(DynamoPersistence.DefaultConfig, HoconAddMode.Append)
            .WithActors((system, _) =>
            {
                // A wrong setting fails the host's start, and not the first recovery.
                var backend = Backends.Of(system).For(system.Settings.Config.GetConfig(DynamoPersistence.JournalId));
                // The sequencer runs with the journal, which Akka would start only for the first actor.
                if (backend.Settings.HasSequencer)
                    Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(DynamoPersistence.JournalId);
            });

        void Configure(AkkaPersistenceJournalBuilder plugin)
        {
            plugin.WithHealthCheck();
            journal?.Invoke(plugin);
        }

        void Set(string name, string? value)
        {
            if (value is null) return;
            var line = $"{DynamoPersistence.JournalId}.{name} = \"{JsonEncodedText.Encode(value)}\"";
            builder.AddHocon(line, HoconAddMode.Prepend);
        }
    }

    /// <summary>
    /// Lets this process run the sequencer, which the queries by tag and of all events need. Of all such processes, one
    /// runs it at a time. The journal's bucket must have a feed.
    /// </summary>
    /// <param name="builder">A builder that also gets <see cref="WithDynamoPersistence"/>.</param>
    public static AkkaConfigurationBuilder WithDynamoSequencer(this AkkaConfigurationBuilder builder) =>
        builder.AddHocon($"{DynamoPersistence.JournalId}.sequencer = on", HoconAddMode.Prepend);

    private sealed class JournalPlugin(bool isDefault) : JournalOptions(isDefault)
    {
        public override string Identifier { get; set; } = "dynamo";

        protected override Config InternalDefaultConfig =>
            DynamoPersistence.DefaultConfig.GetConfig(DynamoPersistence.JournalId);
    }

    private sealed class SnapshotPlugin(bool isDefault) : SnapshotOptions(isDefault)
    {
        public override string Identifier { get; set; } = "dynamo";

        protected override Config InternalDefaultConfig =>
            DynamoPersistence.DefaultConfig.GetConfig(DynamoPersistence.SnapshotStoreId);
    }
}
