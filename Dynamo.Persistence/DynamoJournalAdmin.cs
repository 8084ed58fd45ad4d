using Akka.Actor;
using Akka.Configuration;
using Dynamo.Client;
using Dynamo.Client.Bulk;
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
    /// the journal's own bucket or another store about an id. Nothing has changed then.
    /// </exception>
    /// <exception cref="ArgumentException">The journal does not have the named id.</exception>
    public async Task<DynamoRepairReport> RepairAsync(DynamoRepairOptions options, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var snapshots = RepairSnapshots.Of(_system, _backend, options);
        var ids = await ListIdsAsync(options.PersistenceId, cancellation).ConfigureAwait(false);
        if (options.PersistenceId is { } named && ids.Count == 0)
            throw new ArgumentException($"the bucket {_backend.Settings.Bucket} has no persistence id '{named}'", nameof(options));

        // A dry run throws its refusal before any id has changed.
        if (snapshots.MayRefuse && !options.DryRun)
            await RepairAllAsync(ids, snapshots, isDryRun: true, cancellation).ConfigureAwait(false);
        return await RepairAllAsync(ids, snapshots, options.DryRun, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Declares that no sequencer will run any more, so that deleted events are purged without waiting for one. The
    /// offsets stay valid, and a sequencer that starts later puts the order back in force. It takes four seconds.
    /// </summary>
    /// <param name="cancellation">Cancels the wait for a heartbeat.</param>
    /// <exception cref="InvalidOperationException">A sequencer is running.</exception>
    public Task RetireOrderAsync(CancellationToken cancellation = default) =>
        new EventOrder(_backend.Records).RetireAsync(cancellation);

    /// <param name="ids">The persistence ids.</param>
    /// <param name="snapshots">Gives their snapshots.</param>
    /// <param name="isDryRun">False: a refusal is the failure of its id, because other ids may have changed.</param>
    /// <param name="cancellation">No further id is begun.</param>
    private async Task<DynamoRepairReport> RepairAllAsync(
        SortedSet<string> ids, RepairSnapshots snapshots, bool isDryRun, CancellationToken cancellation)
    {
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
        return new(isDryRun, [.. actors.OrderBy(actor => actor.PersistenceId, StringComparer.Ordinal)], failures);

        async Task RepairOneAsync(string id)
        {
            var repair = new LogRepair(_backend.LogOf(id), () => snapshots.LatestOf(id));
            try
            {
                var plan = await (isDryRun ? repair.PlanAsync() : repair.RunAsync()).ConfigureAwait(false);
                if (plan.Missing.Length == 0) return;
                var actor = new DynamoRepairedActor(
                    id, plan.KeptTo, plan.Highest, [.. plan.Missing.Select(range => (range.First, range.Last))]);
                // The log keeps the loss on record, even if the caller never gets the report.
                if (!isDryRun) _backend.Records.Warn($"repaired: {actor}");
                lock (actors) actors.Add(actor);
            }
            catch (Exception e) when (e is DynamoException or InvalidDataException or WriterConflictException)
            {
                lock (actors) failures[id] = e;
            }
            catch (ConfigurationException e) when (snapshots.MayRefuse && !isDryRun)
            {
                lock (actors) failures[id] = e;
            }
            finally
            {
                if (repair.NeedsNewGeneration) needsNewGeneration = true;
            }
        }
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
