using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;
using static Dynamo.Simulation.Tests.Links.OperatedSite;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>
/// Links the sites, and then loses, unlinks or rolls back some at any moment, also during a seeding and against the
/// manual's advice.
/// </summary>
internal sealed class LinkOperator(SimWorld world, Ledger ledger, OperatedSite[] sites, Random random)
{
    private const int ForceUnlink = 2;

    private readonly List<(OperatedSite By, OperatedSite Named, bool IsForced, bool IsDone)> _unlinks = [];

    /// <summary>
    /// The sites that must still be linked with each other: they were linked, and no command has removed them.
    /// </summary>
    public OperatedSite[] Group => Array.FindAll(sites, site => site is { HasJoined: true, IsDestroyed: false }
        && _unlinks.All(unlink => unlink.Named != site));

    public async Task RunAsync(TimeSpan length)
    {
        foreach (var site in sites[1..]) await LinkAsync(site);
        if (OperatedRun.NeedsCalm(world.Mutation)) return;
        var copied = sites[random.Next(sites.Length)];
        var copies = copied.Cluster.Nodes.Select(node => node.Disk.Copy()).ToArray();
        for (var left = random.Next(1, 3); left > 0 && !ledger.IsOver; left--)
        {
            await PauseAsync(random.Next(2) == 0 ? TimeSpan.FromSeconds(2) : length / 2);
            if (Array.FindAll(sites, site => site is { HasJoined: true, IsDestroyed: false }) is not [_, _, ..] live) return;
            random.Shuffle(live);
            var (here, there) = (live[0], live[1]);
            switch (world.Mutation == WireMutation.GivingUpNotSaid ? ForceUnlink : random.Next(7))
            {
                case 0: await UnlinkAsync(here, there); break;
                case 1: await UnlinkAsync(here, here); break;
                case ForceUnlink: await ForceUnlinkAsync(here, there); break;
                case 3: await DestroyAsync(here != sites[0] && !sites[0].IsDestroyed ? sites[0] : there, here); break;
                case 4 when live.Length > 2 && _unlinks.Count == 0: await GiveUpAllAsync(here, live[1..]); return;
                case > 4 when copied is { HasJoined: true, IsDestroyed: false, RolledBackAt: null } && _unlinks.Count == 0:
                    await PauseAsync(length / 2);
                    RollBack(copied, copies);
                    return;
            }
        }
    }

    /// <summary>Call on a healed network, once all sites have had the time to hear of each other.</summary>
    public async Task CheckAsync()
    {
        ledger.Tally.Judges(Rule.TrueCommands, _unlinks.Count > 0);
        foreach (var (one, other) in Group.SelectMany(one =>
            Group.Where(other => other != one && !one.IsLinkedTo(other)), ValueTuple.Create).Take(1))
            ledger.Report(Rule.TrueCommands, $"{one} is no longer linked to {other}, though no command named either");
        foreach (var (by, named, _, _) in _unlinks.Where(u => u.IsDone && !u.By.IsDestroyed && u.By.IsLinkedTo(u.Named)))
            ledger.Report(Rule.TrueCommands, $"{by} has unlinked {named}, and is still linked to it");
        if (_unlinks is not [var (first, lost, _, _), ..]
            || !_unlinks.All(u => u is { IsForced: true, IsDone: true } && u.By == first)
            || lost == first || lost.IsDestroyed || lost.Links.PeersOf(lost.Name).Any()) return;
        if (await lost.WarningsAsync() is { } said && ledger.Tally.Judges(Rule.HonestSites)
            && !said.Contains("given up", StringComparison.Ordinal))
            ledger.Report(Rule.HonestSites, $"{lost} was given up, and does not say so");
    }

    private async Task LinkAsync(OperatedSite site)
    {
        for (var attempts = 0; attempts < 4 && !site.HasJoined; attempts++)
        {
            await PauseAsync(TimeSpan.FromSeconds(4));
            var host = random.GetItems(Array.FindAll(sites, other => other.HasJoined), 1)[0];
            // A bucket that the newcomer has is merged, and serves meanwhile.
            var owed = ledger.Keys.FindAll(key => key.Origin == host && key.Bucket == Ledger.Shop);
            if (await ledger.TryAsync($"{host}: link {site}", () =>
                host.Admin.LinkAsync(host.Contact, site.Contact, Patience)) is not null)
                continue;
            if (attempts == 0) owed.ForEach(key => key.OwedTo.Add(site));
            site.HasJoined = true;
        }
    }

    private async Task UnlinkAsync(OperatedSite by, OperatedSite named)
    {
        var peers = by == named ? sites.Where(site => by.IsLinkedTo(site) && site.IsLinkedTo(by)) : [named];
        _unlinks.Add((by, named, false, false));
        var failure = await ledger.TrySyncAsync(
            $"{by}: unlink {named}", [.. peers.Select(peer => (by, peer))], () =>
                by.Admin.UnlinkAsync(by.Contact, named.Name, 2 * Patience));
        _unlinks[^1] = (by, named, false, failure is null);
    }

    private async Task ForceUnlinkAsync(OperatedSite by, OperatedSite named)
    {
        _unlinks.Add((by, named, true, false));
        _unlinks[^1] = (by, named, true, await TryForceAsync(by, named));
    }

    private async Task DestroyAsync(OperatedSite lost, OperatedSite by)
    {
        world.Note($"{Chaos.SiteLoss} {lost}");
        lost.IsDestroyed = true;
        lost.Chaos.Destroy();
        await PauseAsync(TimeSpan.FromSeconds(4));
        await ForceUnlinkAsync(by, lost);
    }

    // The others have lost nothing but this site.
    private async Task GiveUpAllAsync(OperatedSite by, OperatedSite[] others)
    {
        using var cut = world.Network.Wan.Isolate(by.Name);
        await world.Delay(TimeSpan.FromSeconds(1));
        _unlinks.Add((by, by, true, false));
        foreach (var other in others)
            if (!await TryForceAsync(by, other)) _unlinks.AddRange(others.Select(named => (by, named, true, false)));
    }

    private async Task<bool> TryForceAsync(OperatedSite by, OperatedSite named)
    {
        for (var attempts = 0; attempts < 5; attempts++)
        {
            if (await ledger.TryAsync($"{by}: force-unlink {named}", () =>
                by.Admin.ForceUnlinkAsync(by.Contact, named.Name, Patience)) is null)
                return true;
        }
        return false;
    }

    /// <summary>Starts a site from copies, and notes in the ledger what that may cost.</summary>
    public void RollBack(OperatedSite site, Action[] copies)
    {
        world.Note($"{site} starts from copies");
        site.RolledBackAt = world.Now;
        foreach (var node in site.Cluster.Members.Where(node => node.Process.IsAlive).ToArray())
            site.Cluster.Kill(node, losesTail: false);
        var others = Array.FindAll(sites, other => other != site && !other.IsDestroyed);
        var unsentDeletes = ledger.Keys.FindAll(key => site.HasTombstone(key.Key)
            && others.Any(other => other.HasAnyValue(key.Key)) && !others.Any(other => other.HasTombstone(key.Key)));
        foreach (var restore in copies) restore();
        foreach (var node in site.Cluster.Members.ToArray()) site.Cluster.Start(node);
        site.Cluster.InitSoon(fromCopies: true);
        foreach (var key in ledger.Keys.Where(key => site.Held(key.Key).IsDeleted)) key.MissingFromCopyOf = site;
        foreach (var key in ledger.Keys.Where(key => site.HasAnyValue(key.Key))) key.InCopyOf = site;
        foreach (var key in unsentDeletes.Where(key => !site.HasTombstone(key.Key))) key.DeleteRolledBackIn = site;
    }

    private Task PauseAsync(TimeSpan max) => world.Delay(max * random.NextDouble());
}
