using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Dynamo.Client;

namespace Dynamo.Persistence;

/// <summary>Gives the plugins of an actor system one <see cref="Backend"/> per journal.</summary>
internal sealed class Backends(ExtendedActorSystem system) : IExtension
{
    private readonly Dictionary<JournalSettings, Backend> _bySettings = [];

    public IDynamoClient? Client { get; set; }

    public static Backends Of(ActorSystem system) => system.WithExtension<Backends, Provider>();

    public static string JournalIdIn(Config plugin) => plugin.GetString("journal", DynamoPersistence.JournalId);

    /// <summary>The backend of the journal that a snapshot store or a read journal names.</summary>
    public Backend NamedIn(Config plugin) => Named(JournalIdIn(plugin));

    public Backend Named(string id)
    {
        var all = system.Settings.Config;
        var fallback = all.GetConfig("akka.persistence.journal-plugin-fallback");
        return all.HasPath(id) ? For(all.GetConfig(id).WithFallback(fallback))
            : throw new ConfigurationException($"the persistence setting journal names '{id}', which is no section");
    }

    public Backend For(Config journal)
    {
        var settings = JournalSettings.From(journal);
        lock (_bySettings)
        {
            return _bySettings.GetValueOrDefault(settings)
                ?? (_bySettings[settings] = new(system, ClientFor(settings), settings));
        }
    }

    /// <summary>The backends of all configured journals that have a bucket and a client. No actor can use the others.</summary>
    public IEnumerable<Backend> Journals() =>
        from journal in PluginSections.In(system.Settings.Config, typeof(DynamoJournal))
        where JournalSettings.BucketIn(journal.Section) is not null
        where JournalSettings.From(journal.Section).ConnectionString.Length > 0 || SharedClient() is not null
        select For(journal.Section);

    private IDynamoClient? SharedClient() => Client ?? RegisteredClient();

    private IDynamoClient ClientFor(JournalSettings settings)
    {
        if (settings.ConnectionString.Length == 0)
        {
            return SharedClient() ?? throw new ConfigurationException(
                $"the journal has no client: set {DynamoPersistence.JournalId}.connection-string, "
                + "or call services.AddDynamoClient or DynamoPersistence.UseClient");
        }
        var own = DynamoClient.Create(DynamoClientOptions.Parse(settings.ConnectionString) with { ResendsPuts = true });
        system.RegisterOnTermination(own.Dispose);
        return own;
    }

    private IDynamoClient? RegisteredClient() => system.Settings.Setup.Get<DependencyResolverSetup>().HasValue
        ? DependencyResolver.For(system).Resolver.GetService<IDynamoClient>() : null;

    private sealed class Provider : ExtensionIdProvider<Backends>
    {
        public override Backends CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
