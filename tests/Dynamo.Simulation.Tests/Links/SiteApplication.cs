using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>
/// The requests of an <see cref="OperatedRun"/>. Reads and writes are strict, so they overlap within a site.
/// </summary>
internal sealed class SiteApplication(Ledger ledger, OperatedSite[] sites, Random random)
{
    private static readonly RequestSettings Strict = new(PR: 2, PW: 2, Timeout: TimeSpan.FromSeconds(2));

    public async Task RunAsync(OperatedSite site)
    {
        while (!ledger.IsOver && !site.IsDestroyed)
        {
            await site.Cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(500)));
            // Some of its nodes know the link, and the command has not succeeded yet.
            if (!site.HasJoined && site.Links.IsLinked(site.Name)) await PutAsync(site.Client, Ledger.Home);
            if (!site.HasJoined) continue;
            await (random.Next(8) switch
            {
                0 => DeleteAsync(site),
                1 => PutAsync(site.Client, Ledger.Home),
                2 => PutAsync(site.Client, Ledger.Logs),
                3 => PutAsync(site.Client, Ledger.Shop, Strict with { W = 1, PW = 0 }),
                4 => PutAsync(site.Client, Ledger.Shop),
                _ => ReadOwedAsync(site),
            });
        }
    }

    /// <summary>A client that fails over writes in whichever site it uses, and reads what all sites have confirmed.</summary>
    public async Task RunWithFailoverAsync()
    {
        var client = sites[0].Cluster.Client("roaming", resendsPuts: false, change: options => options with
        {
            Failover = [.. sites[1..].Select(site => string.Join(',', site.Cluster.Nodes.Select(node => node.Address)))],
        });
        for (LedgerKey? everywhere =
            null; !ledger.IsOver; await sites[0].Cluster.World.Delay(TimeSpan.FromSeconds(random.NextDouble())))
        {
            if (everywhere is not null
                && await client.TryGetAsync(everywhere.Key, Strict) is { IsDone: true } got
                && ledger.Tally.Judges(Rule.AwaitedWrites, !everywhere.MayBeDeleted) && !got.Value.IsFound
                && !ledger.Tally.Excuses(Rule.AwaitedWrites, Excuse.OldCopy, everywhere.MissingFromCopyOf is not null))
                ledger.Report(Rule.AwaitedWrites, $"a client that fails over does not find {everywhere}");
            var (key, receipt) = await PutAsync(client, Ledger.Shop, Strict with { WaitFor = DatacenterWait.All });
            if (receipt?.Datacenters.Count == sites.Length - 1) everywhere = key;
        }
    }

    public async Task<(LedgerKey Key, PutResult? Receipt)> PutAsync(
        DynamoClient client, string bucket, RequestSettings? settings = null)
    {
        var key = ledger.Add(bucket);
        key.SentBeforeLinkTo = Array.Find(sites, site => site.Client == client && !site.HasJoined);
        if (await client.TryPutAsync(key.Key, new byte[200], DynamoContext.None, settings
            ?? Strict) is not { IsDone: true } put)
            return (key, null);
        // A read need not overlap a write of one copy.
        if (settings?.W is null)
            key.Origin = sites.Single(site => site.Cluster.Nodes.Any(node => node.Id == put.Value.Took[0].Node));
        return (key, put.Value);
    }

    private async Task DeleteAsync(OperatedSite site)
    {
        if (Any(key => key is { Origin: not null, MayBeDeleted: false, Bucket: Ledger.Shop }) is not { } key
            || await site.Client.TryGetAsync(key.Key, Strict) is not { IsDone: true, Value.IsFound: true } got) return;
        key.MayBeDeleted = true;
        if (await site.Client.TryDeleteAsync(key.Key, got.Value.Context, Strict) is { IsDone: true }) key.DeletedIn = site;
    }

    private async Task ReadOwedAsync(OperatedSite site)
    {
        if (Any(key => key.OwedTo.Contains(site) && !key.MayBeDeleted) is not { } key
            || await site.Client.TryGetAsync(key.Key, Strict) is not { IsDone: true } got
            || !ledger.Tally.Judges(Rule.HonestSites) || got.Value.IsFound) return;
        if (await site.WarningsAsync() is { } said && !AdmitsLoss(said, site, key.Bucket) && !key.MayBeDeleted
            && !ledger.Tally.Excuses(
                Rule.HonestSites, Excuse.OldCopy, key.MissingFromCopyOf == site || key.MissingFromCopyOf == key.Origin))
            ledger.Report(Rule.HonestSites, $"{site} does not find {key}, and says only '{said}'");
    }

    private static bool AdmitsLoss(string warnings, OperatedSite site, string bucket) => warnings.Split('\n').Any(warning =>
        warning.StartsWith($"{site} is incomplete", StringComparison.Ordinal)
        && (warning.Contains(bucket, StringComparison.Ordinal) || warning.Contains("before the link", StringComparison.Ordinal)));

    private LedgerKey? Any(Predicate<LedgerKey> fits) =>
        ledger.Keys.FindAll(fits) is { Count: > 0 } keys ? keys[random.Next(keys.Count)] : null;
}
