using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

namespace Dynamo.Persistence;

/// <summary>The snapshots from which a repair assumes that the actors recover.</summary>
/// <param name="LatestOf">Gives the number of an id's latest whole snapshot, or 0.</param>
/// <param name="MayRefuse">
/// Several stores are compared, and <paramref name="LatestOf"/> throws <see cref="ConfigurationException"/> if they
/// disagree.
/// </param>
internal sealed record RepairSnapshots(Func<string, Task<long>> LatestOf, bool MayRefuse = false)
{
    /// <exception cref="ConfigurationException">The store is not one of this package.</exception>
    public static RepairSnapshots Of(ActorSystem system, Backend journal, DynamoRepairOptions options)
    {
        if (options.SnapshotSequenceNrOf is { } given) return new(given);
        var config = system.Settings.Config;
        var pluginId = options.SnapshotPluginId ?? config.GetString("akka.persistence.snapshot-store.plugin", "") ?? "";
        var plugin = pluginId.Length > 0 && config.HasPath(pluginId) ? config.GetConfig(pluginId) : Config.Empty;
        if (Type.GetType(plugin.GetString("class", "") ?? "") != typeof(DynamoSnapshotStore))
        {
            throw new ConfigurationException(
                $"the repair cannot read the snapshot store '{pluginId}': set {nameof(options.SnapshotPluginId)}, "
                + $"or give the number of each id's latest snapshot in {nameof(options.SnapshotSequenceNrOf)}");
        }
        var backends = Backends.Of(system);
        var store = backends.NamedIn(plugin);
        if (options.SnapshotPluginId is not null) return new(id => LatestInAsync(store, id));

        // Every configuration has the package's own section, whether or not the application has set it up.
        var others = PluginSections.In(config, typeof(DynamoSnapshotStore))
            .FindAll(other => other.PluginId != pluginId && other.PluginId != DynamoPersistence.SnapshotStoreId);
        return new(AgreedAsync, MayRefuse: store != journal || others.Count > 0);

        // An actor may use any store. Where two disagree, neither number is the safe one: the higher may be stale.
        async Task<long> AgreedAsync(string id)
        {
            var inDefault = await LatestInAsync(store, id).ConfigureAwait(false);
            var inOwn = await NumberInAsync(journal).ConfigureAwait(false);
            var defaultCounts = inOwn == inDefault || (inOwn == 0 && !await HasOtherLogAsync(id).ConfigureAwait(false));
            if (!defaultCounts) throw Disagreement($"the journal's bucket {journal.Settings.Bucket}", inOwn);
            foreach (var (otherId, section) in others)
            {
                var inOther = await NumberInAsync(backends.NamedIn(section)).ConfigureAwait(false);
                // The store of another journal's actors has no snapshot of this id.
                if (inOther != 0 && inOther != inDefault) throw Disagreement($"the store '{otherId}'", inOther);
            }
            return inDefault;

            Task<long> NumberInAsync(Backend other) =>
                other == store ? Task.FromResult(inDefault) : LatestInAsync(other, id);

            ConfigurationException Disagreement(string place, long number) => new(
                $"the repair cannot tell which snapshot '{id}' recovers from: the default store '{pluginId}' has "
                + $"{Describe(inDefault)}, and {place} has {Describe(number)}. "
                + $"Set {nameof(options.SnapshotPluginId)} to this actor's snapshot store, and also "
                + $"{nameof(options.PersistenceId)} unless all actors of the journal use that store");
        }

        // If another journal has a log of this id, the default store's snapshot may be that of its actor.
        async Task<bool> HasOtherLogAsync(string id)
        {
            var otherJournals = backends.Journals().Where(other => BucketOf(other) != BucketOf(journal));
            foreach (var other in otherJournals.Prepend(store).Distinct())
            {
                if (await HasLogAsync(other, id).ConfigureAwait(false)) return true;
            }
            return false;
        }
    }

    private static (string Cluster, string Bucket) BucketOf(Backend backend) =>
        (backend.Settings.ConnectionString, backend.Settings.Bucket);

    private static string Describe(long number) => number == 0 ? "none" : $"number {number}";

    private static async Task<long> LatestInAsync(Backend store, string id)
    {
        var latest = await store.Snapshots.LoadAsync(id, SnapshotSelectionCriteria.Latest).ConfigureAwait(false);
        return latest?.Name.SequenceNr ?? 0;
    }

    // A lost site may have taken either an id's entry or its head with it.
    private static async Task<bool> HasLogAsync(Backend backend, string id)
    {
        var records = backend.Records;
        var entry = await records.GetAsync(records.Layout.Id(id)).ConfigureAwait(false);
        var head = await records.GetAsync(records.Layout.HeadOf(id)).ConfigureAwait(false);
        return entry.IsFound || head.IsFound;
    }
}
