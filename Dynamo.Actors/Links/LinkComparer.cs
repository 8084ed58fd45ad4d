using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>
/// Anti-entropy with one data centre, for the partitions of which this node is the first owner that is up.
/// <see cref="ProofSchedule"/> decides when.
/// </summary>
internal sealed class LinkComparer(LinkNode node, LinkChannel channel, RecoveryTracker recovery)
{
    private const int Streams = 12;

    private readonly ProofSchedule _schedule = new(
        node.Settings.Links.Interval, node.Settings.Links.Timeout, node.Settings.Links.CompareInterval, node.Now);

    private int _passes;

    public Proof? Proof => _schedule.Proof;

    /// <summary>Why the last pass was incomplete, or null.</summary>
    public string? Failure { get; private set; }

    private IEnumerable<int> Partitions =>
        Enumerable.Range(0, node.View.Ring.PartitionCount).Where(p => node.ComparerOf(p) == node.View.Self);

    public async Task RunAsync()
    {
        while (!channel.IsClosed)
        {
            if (_schedule.Stage == ProofStage.Idle) await node.PauseAsync(node.Settings.Links.Interval);
            switch (_schedule.Stage)
            {
                case ProofStage.Idle when channel.IsReady && node.Links.MayCompare(node.Name, channel.Peer):
                    var canProve = CleanStops.Awaited(node.Owners).Length == 0;
                    _schedule.Tick(node.Now, recovery.NeedsProofAfter, Partitions, canProve);
                    break;
                case ProofStage.Gathering:
                    _schedule.Gathered(await GatherAsync(), recovery.Point, isCarried: CleanStops.Down(node.View).Length == 0);
                    break;
                case ProofStage.Proving or ProofStage.Repairing: _schedule.Passed(await PassAsync(), node.Now); break;
            }
        }
    }

    /// <summary>Lets the journals catch up first, so that no write crosses twice.</summary>
    /// <returns>No member has had hints since the start that no primary has, so earlier writes are in the owners' trees.</returns>
    private async Task<bool> GatherAsync()
    {
        var (start, excused, isNew) = (_schedule.Start, CleanStops.Excused(node.Owners), node.View.Level >= FeatureLevel.V070);
        var withHints = node.Members.Where(member => member != excused).ToHashSet();
        for (; channel.IsReady; await node.PauseAsync(node.Settings.Links.Interval))
        {
            var age = node.Now - start;
            var mayShare = isNew && CleanStops.Awaited(node.Owners).Length == 0;
            var reports = await node.ReportsAsync(
                node.Members, mayShare ? new ProofQuery((long)age.TotalMilliseconds, excused) : new LinkReportRequest(false));
            if (mayShare || excused is null)
                withHints.ExceptWith(reports.Where(report => !report.Of.HasHints).Select(report => report.Of.Node));
            var isShipping = reports.Any(report => report.Of.Links.Any(link => link.Peer == channel.Peer
                && link is { Failure: "", BacklogBytes: > 0 } && !(link.ShippedTo + report.Shift.Max >= start)));
            var isSharing = mayShare && age < node.Settings.Links.CompareInterval
                && reports.Any(report => withHints.Contains(report.Of.Node));
            if (!isShipping && !isSharing) return withHints.Count == 0;
        }
        return false;
    }

    private async Task<PassResult> PassAsync()
    {
        var isProof = _schedule.Stage == ProofStage.Proving;
        int[] all = [.. isProof ? _schedule.Unproven(Partitions) : Partitions];
        // Each pass starts elsewhere, so that one partition's refusals do not always use up the budget.
        var first = all.Length == 0 ? 0 : Streams * _passes++ % all.Length;
        var (open, budget, failure) = (new Queue<int>([.. all[first..], .. all[..first]]), new RefusalBudget(), (string?)null);
        await Task.WhenAll(Enumerable.Range(0, Streams).Select(async _ =>
        {
            while (channel.IsReady && open.TryDequeue(out var partition))
            {
                try
                {
                    var push = new PartitionPush(node, channel, partition, budget);
                    await (isProof ? push.ProveAsync() : push.RunAsync());
                    if (isProof) _schedule.Proved(partition);
                }
                catch (Exception e) when (LinkNode.IsTransient(e))
                {
                    failure = e.Message;
                }
            }
        }));
        Failure = failure ?? (open.Count > 0 ? $"the link to {channel.Peer} is down" : null);
        return Failure is null ? PassResult.Done : budget.HasRefusals ? PassResult.Refused : PassResult.Failed;
    }
}
