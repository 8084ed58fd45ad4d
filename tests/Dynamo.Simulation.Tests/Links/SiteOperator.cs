using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;
using static Dynamo.Simulation.Tests.Links.OperatedSite;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>Runs the commands that leave the links as they are, from any site at any moment.</summary>
internal sealed class SiteOperator(SimWorld world, Ledger ledger, OperatedSite[] sites, Random random)
{
    private const long Hour = 3_600_000;
    private const int ChangeOptions = 3;
    private const int Restore = 4;

    /// <summary>The sites that some command has put into the scope of <see cref="Ledger.Home"/>.</summary>
    public HashSet<OperatedSite> HomeSites { get; } = [sites[0]];

    /// <summary>A site that was started from copies may have sent them.</summary>
    public bool HasMerged { get; private set; }

    /// <summary>
    /// The key's value is in copies from which the site was started, or which were merged into all sites. Or the copies
    /// of the site that acknowledged the delete have replaced its only tombstones.
    /// </summary>
    public bool MayRevive(LedgerKey key, OperatedSite site) =>
        key.InCopyOf == site || (key.InCopyOf is not null && HasMerged) || key.DeleteRolledBackIn == site;

    /// <summary>Call for a key of which the site has a value in the end.</summary>
    public void JudgeRevival(LedgerKey key, OperatedSite site)
    {
        if (key.DeletedIn != site || key.MayBeUndeleted) return;
        if (!ledger.Tally.Excuses(Rule.DeletedStaysDeleted, Excuse.OldCopy, MayRevive(key, site)))
            ledger.Report(Rule.DeletedStaysDeleted, $"{key} was deleted in {site}, and is back");
    }

    // A mutant's run repeats the command that the mutation breaks, so that few seeds catch it.
    private int? Focus => world.Mutation switch
    {
        WireMutation.ChangesSeemConfirmed => ChangeOptions,
        WireMutation.SyncsProveNothing => Restore,
        _ => null,
    };

    public async Task RunAsync()
    {
        for (; !ledger.IsOver; await world.Delay(TimeSpan.FromSeconds(3 * random.NextDouble())))
        {
            if (Array.FindAll(sites, site => site is { HasJoined: true, IsDestroyed: false }) is not [_, ..] live) continue;
            random.Shuffle(live);
            var (here, there) = (live[0], live[^1]);
            await ((Focus ?? random.Next(9)) switch
            {
                0 => DropAsync(here),
                1 or 2 => ScopeAsync(here),
                _ when here == there => Task.CompletedTask,
                ChangeOptions => ChangeOptionsInACutAsync(here, there),
                Restore or Restore + 1 => RestoreAsync(here, then: () =>
                    SyncAsync(random.Next(2) == 0 ? (here, there) : (there, here), Patience)),
                _ => SyncAsync((here, there), Patience),
            });
        }
    }

    /// <returns>Null: the two are in sync.</returns>
    public async Task<string?> SyncAsync((OperatedSite Here, OperatedSite There) pair, TimeSpan limit, bool merges = false)
    {
        var (here, there) = pair;
        var failure = await ledger.TrySyncAsync($"{here}: sync {there}", [pair], () =>
            here.Admin.SyncAsync(here.Contact, there.Name, limit));
        if (failure?.Contains("from copies", StringComparison.Ordinal) != true || !(merges || random.Next(4) == 0))
            return failure;
        HasMerged = true;
        foreach (var site in sites.Where(site => site.RolledBackAt is not null))
            await ledger.TryAsync($"{site}: sync --merge", () => site.Admin.MergeCopiesAsync(site.Contact, Patience));
        return failure;
    }

    private Task<string?> DropAsync(OperatedSite site) => ledger.TryAsync($"{site}: drop-bucket", async () =>
    {
        var drop = site.Admin.DropBucketAsync(site.Contact, site.Client, Ledger.Logs, Patience);
        MarkLogs();
        await ((Task)drop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        MarkLogs();
        await drop;

        void MarkLogs() => ledger.Keys.FindAll(key => key.Bucket == Ledger.Logs).ForEach(key => key.MayBeDeleted = true);
    });

    // The first time that a site joins the scope, it is owed the keys of the first site.
    private async Task ScopeAsync(OperatedSite site)
    {
        OperatedSite[] scope = [.. sites.Where(other => other == site || other == sites[0] || random.Next(2) == 0)];
        var earlier = ledger.Keys.FindAll(key => key.Bucket == Ledger.Home && key.Origin == sites[0]);
        foreach (var added in scope.Where(other => HomeSites.Add(other) && other.HasJoined))
            earlier.ForEach(key => key.OwedTo.Add(added));
        string[] names = scope.Length == sites.Length && random.Next(2) == 0 ? [] : [.. scope.Select(other => other.Name)];
        await ledger.TryAsync(
            $"{site}: bucket --datacenters {string.Join(',', names)}",
            () => site.Admin.SetBucketDatacentersAsync(site.Contact, Ledger.Home, names, Patience));
    }

    private async Task RestoreAsync(OperatedSite site, Func<Task> then)
    {
        LedgerKey[] keys = [.. Enumerable.Range(0, 8).Select(_ => ledger.Add(Ledger.Shop))];
        // An undelete also meets keys that the site has deleted, and keys that have another value than the backup's.
        var undeletes = random.Next(2) == 0;
        var known = ledger.Keys.FindAll(key => undeletes && key is { Bucket: Ledger.Shop, MayBeUndeleted: false });
        LedgerKey[] deleted = [.. known.Where(key => key.DeletedIn == site).TakeLast(2)];
        LedgerKey[] live = [.. known.Where(key => key.Origin == site && !key.MayBeDeleted).TakeLast(4)];
        foreach (var key in deleted.Concat(live)) key.MayBeUndeleted = true;
        using var target = new MemoryTarget();
        var began = world.Now;
        var saved = BitConverter.GetBytes(world.Now.Ticks);
        var name = await RestoreOperator.WriteBackupAsync(
            target, BucketOptions.Default, keys.Concat(deleted).Concat(live).Select(key => (key.Key.ToStorageKey(), saved)));
        var restore = new ClusterRestore(site.Admin, site.Contact, target, Patience / 8, merges: true, null, default)
        {
            Random = random,
        };
        var options = new RestoreOptions { Bucket = undeletes ? Ledger.Shop : null };
        if (await ledger.TryAsync($"{site}: restore {options.Bucket}", () => restore.RunAsync(name, options)) is not null) return;
        foreach (var key in keys) key.Origin = site;
        foreach (var key in live.Where(key => ledger.Tally.Judges(Rule.RestoreHolds, !key.MayBeDeleted) && HasSaved(key)
            && !ledger.Tally.Excuses(Rule.RestoreHolds, Excuse.OldCopy, key.MissingFromCopyOf == site)))
            ledger.Report(Rule.RestoreHolds, $"an undelete in {site} has changed the live {key}");
        foreach (var key in deleted.Where(_ => ledger.Tally.Judges(Rule.RestoreHolds, !site.IsDestroyed)))
        {
            if (HasSaved(key)) ledger.Keys.Add(key.Undeleted(site));
            else if (!ledger.Tally.Excuses(Rule.RestoreHolds, Excuse.OldCopy, MayRevive(key, site) || site.RolledBackAt >= began))
                ledger.Report(Rule.RestoreHolds, $"an undelete in {site} has not brought back {key}");
        }
        await then();

        bool HasSaved(LedgerKey key) => site.Held(key.Key).Siblings.Any(sibling => sibling.Value.Span.SequenceEqual(saved));
    }

    private async Task ChangeOptionsInACutAsync(OperatedSite one, OperatedSite other)
    {
        if (!Agree() || !one.IsLinkedTo(other)) return;
        var (start, ttls) = (world.Now, new[] { 0, Hour, 2 * Hour }.Except([TtlIn(one)]).ToArray());
        random.Shuffle(ttls);
        var failures = new List<string?>();
        using (world.Network.Wan.Isolate(one.Name))
        {
            await world.Delay(TimeSpan.FromSeconds(1));
            // After two changes, one site has the higher version.
            (OperatedSite, long)[] changes = [(one, 3 * Hour), (one, ttls[0]), (other, ttls[1])];
            foreach (var (site, ttl) in changes.Skip(random.Next(3) == 0 ? 1 : 0))
            {
                failures.Add(await ledger.TryAsync($"{site}: bucket --ttl {ttl}", () =>
                    site.Admin.SetBucketAsync(site.Contact, Ledger.Docs, BucketOptions.Default with { TtlMs = ttl },
                        Patience / 4)));
            }
        }
        world.Tally.Judges(Rule.SafeOptions, failures.TrueForAll(failure => failure is null));
        var safe = ttls.Contains(0) ? 0 : ttls.Max();
        for (var end = world.Now + (4 * Patience); world.Now < end; await world.Delay(TimeSpan.FromSeconds(1)))
        {
            if (failures.Any(failure => failure is not null)
                || sites.Any(site => site.IsDestroyed || site.RolledBackAt >= start)
                || (Agree() && TtlIn(one) == safe)) return;
        }
        if (Agree() && one.IsLinkedTo(other) && other.IsLinkedTo(one))
            ledger.Report(
                Rule.SafeOptions, $"{one} and {other} set the TTLs {ttls[0]} and {ttls[1]} in a cut, and {TtlIn(one)} won");

        bool Agree() => one.Links.Hash == other.Links.Hash;

        static long TtlIn(OperatedSite site) => site.Links.Buckets.GetValueOrDefault(Ledger.Docs)?.TtlMs ?? 0;
    }
}
