using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>A key of an <see cref="OperatedRun"/>. It is written once, and deleted at most once.</summary>
internal sealed class LedgerKey(string bucket, int number)
{
    public DynamoKey Key { get; } = new Key(bucket, number % 2 == 0 ? $"k{number}" : $"c{number % 7}/{number}").ForClient;

    public string Bucket => bucket;

    /// <summary>The site that acknowledged the write or its restore; null: none has.</summary>
    public OperatedSite? Origin { get; set; }

    /// <summary>The site whose own client has sent the write before a link command had succeeded for that site.</summary>
    public OperatedSite? SentBeforeLinkTo { get; set; }

    /// <summary>The site that was started from copies which lack the key.</summary>
    public OperatedSite? MissingFromCopyOf { get; set; }

    /// <summary>The site that was started from copies which have the key's value, as a record or a hint.</summary>
    public OperatedSite? InCopyOf { get; set; }

    /// <summary>
    /// The site whose start from copies has destroyed the key's only tombstones, before they were sent.
    /// </summary>
    public OperatedSite? DeleteRolledBackIn { get; set; }

    /// <summary>An undelete has had the key in its backup.</summary>
    public bool MayBeUndeleted { get; set; }

    public bool MayBeDeleted { get; set; }

    /// <summary>The site that acknowledged the delete.</summary>
    public OperatedSite? DeletedIn { get; set; }

    /// <summary>The sites that must serve the key, refuse the read, or say that they are incomplete.</summary>
    public List<OperatedSite> OwedTo { get; } = [];

    /// <summary>The same key after an undelete, which is a new write.</summary>
    public LedgerKey Undeleted(OperatedSite site) => new(bucket, number) { Origin = site };

    public override string ToString() => $"{bucket}/k{number} of {Origin}";
}

/// <summary>The keys of an <see cref="OperatedRun"/>, and the violations found so far.</summary>
internal sealed class Ledger(SimWorld world)
{
    public const string Shop = "shop";

    /// <summary>The bucket that begins in one site, and whose scope changes.</summary>
    public const string Home = "home";

    /// <summary>The bucket that is dropped.</summary>
    public const string Logs = "logs";

    /// <summary>The bucket whose options change.</summary>
    public const string Docs = "docs";

    public List<LedgerKey> Keys { get; } = [];

    public List<Violation> Violations { get; } = [];

    public Tally Tally => world.Tally;

    public bool IsOver { get; set; }

    public LedgerKey Add(string bucket)
    {
        Keys.Add(new LedgerKey(bucket, Keys.Count));
        return Keys[^1];
    }

    public void Report(Rule rule, string text)
    {
        Violations.Add(new(rule, $"at {world.Now.TotalSeconds:0.000} s, {text}"));
        world.Note($"{Violations[^1]}");
    }

    /// <summary>Runs a command.</summary>
    /// <returns>Null: it has succeeded. Otherwise it may still take effect.</returns>
    public async Task<string?> TryAsync(string command, Func<Task> run)
    {
        world.Note($"operator: {command}");
        try
        {
            await run();
            world.Note($"operator: {command}: done");
            return null;
        }
        catch (Exception e) when (e is DynamoException or BackupException)
        {
            world.Note($"operator: {command}: {e.Message}");
            return e.Message;
        }
    }

    /// <summary>Runs a sync or an unlink. If it succeeds, each site has what the other held at its start.</summary>
    public async Task<string?> TrySyncAsync(string command, (OperatedSite, OperatedSite)[] pairs, Func<Task> run)
    {
        var start = world.Now;
        var owed = (
            from pair in pairs
            from way in new (OperatedSite From, OperatedSite To)[] { pair, (pair.Item2, pair.Item1) }
            let shared = new[] { way.From.Links, way.To.Links }
            from key in Keys
            where shared.All(links => links.Shares(way.From.Name, way.To.Name, key.Bucket))
            let held = way.From.Held(key.Key)
            where !held.IsDeleted
            select (way.From, way.To, Key: key, held.Clock)).ToArray();
        if (await TryAsync(command, run) is { } failure) return failure;
        Tally.Judges(Rule.TrueCommands, owed.Length > 0);
        foreach (var (from, to, key, _) in owed.Where(o => !o.Key.MayBeDeleted && !o.To.IsDestroyed
            && !(o.To.RolledBackAt >= start || o.From.RolledBackAt >= start) && o.To.Links.Holds(o.To.Name, o.Key.Bucket)
            // A write without an origin may have had one copy, on a disk that was lost meanwhile.
            && (o.Key.Origin is not null || o.From.Held(o.Key.Key).Clock.Covers(o.Clock))
            && !o.To.Held(o.Key.Key).Clock.Covers(o.Clock)).Take(1))
            Report(Rule.TrueCommands, $"'{command}' succeeded, and {to} lacks {key}, which {from} held");
        return null;
    }
}
