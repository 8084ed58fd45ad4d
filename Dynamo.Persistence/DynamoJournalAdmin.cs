using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence;

/// <summary>An operator's calls on a journal. The journal never makes them by itself.</summary>
public sealed class DynamoJournalAdmin
{
    private const int IdsAtOnce = 16;

    private readonly ActorSystem _system;
    private readonly Backend _backend;

    /// <param name="system">A system with the journal's settings. It needs no running actors.</param>
    /// <param name="journalId">The journal's plugin id.</param>
    /// <exception cref="ConfigurationException">The plugin id names no section.</exception>
    public DynamoJournalAdmin(ActorSystem system, string journalId = DynamoPersistence.JournalId)
    {
        ArgumentNullException.ThrowIfNull(system);
        _system = system;
        _backend = Backends.Of(system).Named(journalId);
    }

    /// <summary>
    /// Lets actors whose events are lost go on from their last whole state: the latest whole snapshot and the unbroken
    /// events after it. It hides their later events for good. Give a lost site up first, or the missing events may still
    /// arrive. A call that has failed can be repeated.
    /// </summary>
    /// <param name="options">The ids, and whether this is a dry run.</param>
    /// <param name="cancellation">No further id is begun.</param>
    /// <exception cref="ConfigurationException">
    /// The options must name the actors' snapshots: the default store is not one of this package, or it disagrees with
    /// the journal's own bucket or another store about an id. That id is then left as it is.
    /// </exception>
    /// <exception cref="ArgumentException">The journal does not have the named id.</exception>
    public async Task<DynamoRepairReport> RepairAsync(DynamoRepairOptions options, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var snapshotOf = options.SnapshotSequenceNrOf ?? SnapshotNumbersIn(options.SnapshotPluginId);
        var ids = await ListIdsAsync(options.PersistenceId, cancellation).ConfigureAwait(false);
        if (options.PersistenceId is { } named && ids.Count == 0)
            throw new ArgumentException($"the bucket {_backend.Settings.Bucket} has no persistence id '{named}'", nameof(options));

        List<DynamoRepairedActor> actors = [];
        SortedDictionary<string, Exception> failures = new(StringComparer.Ordinal);
        var needsNewGeneration = false;
        try
        {
            await Concurrently.ForEachAsync(ids, IdsAtOnce, RepairOneAsync, cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (needsNewGeneration) await new EventOrder(_backend.Records).RequestGenerationAsync().ConfigureAwait(false);
        }
        return new(options.DryRun, [.. actors.OrderBy(actor => actor.PersistenceId, StringComparer.Ordinal)], failures);

        async Task RepairOneAsync(string id)
        {
            var repair = new LogRepair(_backend.LogOf(id), () => snapshotOf(id));
            try
            {
                var plan = await (options.DryRun ? repair.PlanAsync() : repair.RunAsync()).ConfigureAwait(false);
                if (plan.Missing.Length == 0) return;
                var actor = new DynamoRepairedActor(
                    id, plan.KeptTo, plan.Highest, [.. plan.Missing.Select(range => (range.First, range.Last))]);
                // The log keeps the loss on record, even if the caller never gets the report.
                if (!options.DryRun) _backend.Records.Warn($"repaired: {actor}");
                lock (actors) actors.Add(actor);
            }
            catch (Exception e) when (e is DynamoException or InvalidDataException or WriterConflictException)
            {
                lock (actors) failures[id] = e;
            }
            finally
            {
                if (repair.NeedsNewGeneration) needsNewGeneration = true;
            }
        }
    }

    /// <summary>
    /// Declares that no sequencer will run any more, so that deleted events are purged without waiting for one. The
    /// offsets stay valid, and a sequencer that starts later puts the order back in force. It takes four seconds.
    /// </summary>
    /// <param name="cancellation">Cancels the wait for a heartbeat.</param>
    /// <exception cref="InvalidOperationException">A sequencer is running.</exception>
    public Task RetireOrderAsync(CancellationToken cancellation = default) =>
        new EventOrder(_backend.Records).RetireAsync(cancellation);

    private static async Task<long> LatestSnapshotAsync(Backend store, string id)
    {
        var latest = await store.Snapshots.LoadAsync(id, SnapshotSelectionCriteria.Latest).ConfigureAwait(false);
        return latest?.Name.SequenceNr ?? 0;
    }

    private Func<string, Task<long>> SnapshotNumbersIn(string? namedPluginId)
    {
        var config = _system.Settings.Config;
        var pluginId = namedPluginId ?? config.GetString("akka.persistence.snapshot-store.plugin", "") ?? "";
        var plugin = pluginId.Length > 0 && config.HasPath(pluginId) ? config.GetConfig(pluginId) : Config.Empty;
        if (Type.GetType(plugin.GetString("class", "") ?? "") != typeof(DynamoSnapshotStore))
        {
            throw new ConfigurationException(
                $"the repair cannot read the snapshot store '{pluginId}': set {nameof(DynamoRepairOptions.SnapshotPluginId)}, "
                + $"or give the number of each id's latest snapshot in {nameof(DynamoRepairOptions.SnapshotSequenceNrOf)}");
        }
        var store = Backends.Of(_system).NamedIn(plugin);
        if (namedPluginId is not null) return id => LatestSnapshotAsync(store, id);

        // Every configuration has the package's own section, whether or not the application has set it up.
        var others = SnapshotStoreSections.In(config)
            .FindAll(other => other.PluginId != pluginId && other.PluginId != DynamoPersistence.SnapshotStoreId);
        return id => AgreedSnapshotAsync(store, pluginId, others, id);
    }

    // An actor may use any store. Where two disagree, neither number is the safe one: the higher may be stale.
    private async Task<long> AgreedSnapshotAsync(
        Backend defaultStore, string pluginId, List<(string PluginId, Config Section)> others, string id)
    {
        var inDefault = await LatestSnapshotAsync(defaultStore, id).ConfigureAwait(false);
        var inOwn = await NumberInAsync(_backend).ConfigureAwait(false);
        if (inOwn != inDefault) throw Disagreement($"the journal's bucket {_backend.Settings.Bucket}", inOwn);
        foreach (var (otherId, section) in others)
        {
            var inOther = await NumberInAsync(Backends.Of(_system).NamedIn(section)).ConfigureAwait(false);
            // The store of another journal's actors has no snapshot of this id.
            if (inOther != 0 && inOther != inDefault) throw Disagreement($"the store '{otherId}'", inOther);
        }
        return inDefault;

        Task<long> NumberInAsync(Backend store) =>
            store == defaultStore ? Task.FromResult(inDefault) : LatestSnapshotAsync(store, id);

        ConfigurationException Disagreement(string place, long number) => new(
            $"the repair cannot tell which snapshot '{id}' recovers from: the default store '{pluginId}' has "
            + $"{Describe(inDefault)}, and {place} has {Describe(number)}. "
            + $"Set {nameof(DynamoRepairOptions.SnapshotPluginId)} to this actor's snapshot store, and also "
            + $"{nameof(DynamoRepairOptions.PersistenceId)} unless all actors of the journal use that store");

        static string Describe(long number) => number == 0 ? "none" : $"number {number}";
    }

    // A lost site may have taken either an id's entry or its head with it, so both are looked for.
    private async Task<SortedSet<string>> ListIdsAsync(string? only, CancellationToken cancellation)
    {
        SortedSet<string> ids = new(StringComparer.Ordinal);
        foreach (var prefix in (string[])[Layout.IdPrefix, $"{Layout.EventsPrefix}0 "])
        {
            for (var token = ""; token is not null;)
            {
                cancellation.ThrowIfCancellationRequested();
                (var keys, token) = await _backend.Records.ListAsync(prefix + only, token).ConfigureAwait(false);
                ids.UnionWith(keys.Select(Layout.IdIn).OfType<string>().Where(id => only is null || id == only));
                if (only is not null && ids.Count > 0) return ids;
            }
        }
        return ids;
    }
}
