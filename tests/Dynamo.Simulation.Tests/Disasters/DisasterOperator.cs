using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>
/// Follows docs/operate/disasters.md, but is hasty: it first tries each command that would destroy set-aside records,
/// and relies on the refusal. It never gives consent.
/// </summary>
internal sealed class DisasterOperator(DisasterSite site)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly SimCluster _cluster = site.Cluster;
    private readonly DynamoAdmin _admin = site.Cluster.Admin("admin");

    public DynamoAdmin Admin => _admin;

    /// <summary>The warnings of all nodes.</summary>
    public string Status => string.Join(" | ", _cluster.Members.ToArray()
        .SelectMany(node => Run(_admin.StatusAsync(node.Address, Timeout)).Warnings).Distinct());

    /// <summary>Creates a cluster if all nodes wait for one: from the copies of the latest id, or else empty.</summary>
    public void InitIfAllWait()
    {
        SimNode[] nodes = [.. _cluster.Members];
        if (nodes.Any(node => node.ClusterId is not null)) return;
        var copies = nodes.Where(node => node.IsMarked && !node.State.Ring.To.IsNone).ToLookup(node => node.State.Header.FoundingId);
        if (copies.Count == 0)
        {
            _cluster.SwapDisks(nodes, node =>
                node.Overrides += $"\ndynamo.cluster.founders = [{string.Join(", ", nodes.Select(founder => founder.Id))}]\n");
        }
        SimNode[] earlier = [.. copies.OrderBy(id => id.Key).SkipLast(1).SelectMany(id => id)];
        foreach (var node in earlier) _cluster.Kill(node, losesTail: false);
        _cluster.Init(fromCopies: copies.Count > 0, acceptsAbsent: true);
        foreach (var node in earlier) _cluster.Start(node);
    }

    /// <summary>Keeps the latest cluster, and marks the stores of the others as copies, as their status says.</summary>
    /// <returns>Those nodes.</returns>
    public SimNode[] Unite()
    {
        InitIfAllWait();
        var latest = _cluster.Members.Max(node => node.ClusterId);
        SimNode[] strays = [.. _cluster.Members.Where(node => node.ClusterId < latest)];
        _cluster.SwapDisks(strays, node =>
        {
            site.AllowRevivals(entry => site.Serves(node, entry.Key));
            node.Disk.Copy(isMarked: true)();
            _cluster.World.Note($"operator: marks the store of {node.Id} as a copy");
        });
        return strays;
    }

    public MemberInfo MemberOf(SimNode node) =>
        Run(_admin.ClusterAsync(node.Address, Timeout)).Members.Single(member => member.Id == node.Id);

    /// <summary>Judges the status of a settled cluster, takes the steps that it names, and judges their result.</summary>
    /// <param name="retires">A node with set-aside records is first told to leave.</param>
    public void Visit(bool retires = false)
    {
        var (before, status, steps) = (site.Look(), Status, new List<string>());
        site.Ledger.JudgeStatus(before, status);
        SimNode[] named =
            [.. _cluster.Members.Where(node => status.Contains($"old-records {node.Id}", StringComparison.Ordinal))];
        foreach (var node in named) JudgeCounts(node, before);
        if (retires && named is [var first, ..] && TryRetire(first)) steps.Add($"leave {first.Id}");
        steps.AddRange(named.Where(node => !node.IsGone).Select(DiscardOrRestore));
        if (steps.Count > 0) site.Settle();
        if (DisasterLedger.ReportsLoss(status)) AcceptLosses();
        _cluster.World.Note($"operator: saw '{status}', and ran '{string.Join(", ", steps)}'");
        if (steps.Count > 0) site.Ledger.JudgeSteps(before, site.Look(), string.Join(", ", steps));
    }

    public void AcceptLosses()
    {
        foreach (var node in _cluster.Members) Run(_admin.AcceptLossesAsync(MemberOf(node), Timeout));
        site.Wait(3);
        var status = Status;
        site.Ledger.Demand(
            Rule.Progress, !DisasterLedger.ReportsLoss(status), $"after accept-losses, status says: {status}");
    }

    /// <returns>False: the command was refused.</returns>
    public bool TryRetire(SimNode node)
    {
        var contact = _cluster.Members.First(other => other != node).Address;
        try
        {
            _cluster.Finish(_admin.StageAsync(contact, node.Id, ChangeKind.Leave, null, Timeout));
        }
        catch (DynamoException e) when (NamesRestore(e))
        {
            return false;
        }
        _cluster.Finish(_admin.SubmitAsync(contact, Run(_admin.PlanAsync(contact, Timeout)), Timeout));
        var hasLeft = _cluster.World.RunUntil(() => node.IsGone, DisasterSite.Limit);
        site.Ledger.Demand(Rule.Progress, hasLeft, $"{node.Id} does not finish leaving");
        return true;
    }

    private static bool NamesRestore(DynamoException refusal) =>
        refusal.Message.Contains("--restore", StringComparison.Ordinal);

    private void JudgeCounts(SimNode node, Sighting[] keys)
    {
        var counts = Run(_admin.CountOldRecordsAsync(MemberOf(node), null, Timeout));
        var (records, uncovered) = (counts.Sum(count => count.Records), counts.Sum(count => count.Uncovered));
        var setAside = keys
            .Where(key => key.Entry.IsDeleteAcknowledged is null && DisasterSite.HasSetAside(node, key.Entry.Key))
            .ToLookup(key => key.IsReadable);
        var (min, max) = (setAside[false].Count(), records - setAside[true].Count());
        site.Ledger.Demand(
            Rule.NothingHidden, records == node.Engine!.SetAside && uncovered >= min && uncovered <= max,
            $"old-records {node.Id} counts {uncovered} of {records} records as uncovered, and not {min} to {max}");
    }

    private string DiscardOrRestore(SimNode node)
    {
        try
        {
            // Skips the administrator's count, which refuses after any delete, so that the node's own guard is judged.
            var discard = new SetAsideOrder(Restores: false, Bucket: "", After: null);
            Run(_admin.RunSetAsideAsync(MemberOf(node), bucket: null, discard, Timeout, CancellationToken.None));
            return $"old-records {node.Id} --discard";
        }
        catch (DynamoException e) when (NamesRestore(e))
        {
            site.AllowRevivals(entry => DisasterSite.HasSetAside(node, entry.Key));
            Run(_admin.RestoreOldRecordsAsync(MemberOf(node), null, Timeout));
            return $"old-records {node.Id} --restore";
        }
    }

    private T Run<T>(Task<T> command) => _cluster.Run(command, DisasterSite.Limit);
}
