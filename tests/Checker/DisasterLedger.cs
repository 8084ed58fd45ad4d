namespace Dynamo.Tests.Checker;

/// <summary>A key that was put once, and perhaps deleted.</summary>
public sealed class LedgerKey(Key key)
{
    public Key Key => key;

    /// <summary>Null: no delete was sent.</summary>
    public bool? IsDeleteAcknowledged { get; set; }

    /// <summary>
    /// Since the delete began, the operator has asked for old data, or more disks failed than a delete survives.
    /// </summary>
    public bool MayRevive { get; set; }

    /// <summary>A disk of a recovery that the members cannot recognise has the value.</summary>
    public bool IsOnStrayDisk { get; set; }

    /// <summary>The key's last copy was detached while no node that remained could tell.</summary>
    public bool IsLostUnseen { get; set; }

    /// <summary>The key is on no attached disk, and status has reported a loss since.</summary>
    public bool IsLossReported { get; set; }
}

/// <summary>What the operator and the oracle see of one key in a converged cluster.</summary>
/// <param name="Holders">The nodes whose attached disks have the value, also as a hint or set aside.</param>
public sealed record Sighting(LedgerKey Entry, bool IsReadable, string[] Holders)
{
    /// <summary>Some node has set the key's tombstone aside.</summary>
    public bool IsDeleteSetAside { get; init; }
}

/// <summary>
/// The rules that hold when any number of disks fail. <see cref="HistoryChecker"/> assumes that at most W − 1 do.
/// </summary>
public sealed class DisasterLedger(Tally tally)
{
    private readonly List<Violation> _violations = [];

    /// <summary>The keys whose put was acknowledged.</summary>
    public List<LedgerKey> Keys { get; } = [];

    public IReadOnlyList<Violation> Violations => _violations;

    public static bool ReportsLoss(string status) => status.Contains("accept-losses", StringComparison.Ordinal);

    /// <param name="status">The warnings of all nodes.</param>
    public void JudgeStatus(IEnumerable<Sighting> sightings, string status)
    {
        foreach (var sighting in sightings)
        {
            var (entry, isReadable, holders) = sighting;
            var revival = $"{entry.Key} is back{(sighting.IsDeleteSetAside ? ", and its delete is set aside" : "")}";
            if (entry is { IsDeleteAcknowledged: true, IsOnStrayDisk: true })
                Demand(Rule.DeletedStaysDeleted, !isReadable, revival, Excuse.StrayDisk, isExcused: true);
            else if (entry.IsDeleteAcknowledged == true)
                Demand(Rule.DeletedStaysDeleted, !isReadable, revival, Excuse.OldCopy, entry.MayRevive);
            if (entry.IsDeleteAcknowledged is not null) continue;
            var isExplained = holders is [] ? entry.IsLossReported || ReportsLoss(status)
                : ReportsLoss(status)
                    && holders.Any(node => status.Contains($"old-records {node}", StringComparison.Ordinal));
            Demand(
                Rule.NothingHidden, isReadable || isExplained,
                $"{entry.Key} is not found, is on [{string.Join(' ', holders)}], and status says: {status}",
                Excuse.UnseenRollback, entry.IsLostUnseen);
            entry.IsLossReported = !isReadable && isExplained;
            if (isReadable) entry.IsLostUnseen = false;
        }
    }

    /// <summary>Every value that was on an attached disk before the operator's steps is readable after them.</summary>
    public void JudgeSteps(IEnumerable<Sighting> before, IEnumerable<Sighting> after, string steps)
    {
        foreach (var (was, now) in before.Zip(after)
            .Where(key => key.First is { Entry.IsDeleteAcknowledged: null, Holders: not [] }))
        {
            Demand(
                Rule.NothingDestroyed, now.IsReadable,
                $"{was.Entry.Key} was on {was.Holders[0]}, and is not found after: {steps}",
                Excuse.UnseenRollback, was.Entry.IsLostUnseen);
        }
    }

    /// <summary>Each setting of a running cluster has the same value after a disk of another cluster has joined.</summary>
    public void JudgeJoin(string node, IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> after)
    {
        foreach (var (name, value) in before)
        {
            var now = after.GetValueOrDefault(name, "another value");
            Demand(Rule.SettingsSurviveJoins, now == value, $"a marked disk has changed {name} from {value} to {now} at {node}");
        }
    }

    public void Demand(Rule rule, bool holds, string otherwise, Excuse excuse = default, bool isExcused = false)
    {
        if (tally.Judges(rule) && !holds && !tally.Excuses(rule, excuse, isExcused)) _violations.Add(new(rule, otherwise));
    }
}
