using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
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

    private Gathering? _gathering;
    private OwnerSyncs? _syncs;
    private TimeSpan? _due;
    private int _passes;

    public Proof? Proof => _schedule.Proof;

    /// <summary>Why the last pass was incomplete, or null.</summary>
    public string? Failure { get; private set; }

    private uint Layout => Placement.SettledId(node.View.State);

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
                    Tick();
                    break;
                case ProofStage.Gathering:
                    _schedule.Gathered(await GatherAsync(), recovery.Point, isCarried: CleanStops.Down(node.View).Length == 0);
                    break;
                case ProofStage.Proving or ProofStage.Repairing: _schedule.Passed(await PassAsync(), node.Now); break;
            }
        }
    }

    // Under a settled layout a proof goes on while members are down, and is finished although another restart has made
    // the next one due. Otherwise overlapping outages would let none end.
    private void Tick()
    {
        var (isSettled, isAnyDown) = (Layout != 0, CleanStops.Awaited(node.Owners).Length > 0);
        var own = Partitions.Where(partition => node.Owners.Owners(partition)[0] == node.View.Self);
        if (!isSettled || _due is null || recovery.Point?.At >= _due || !_schedule.Unproven(own).Any())
            _due = isSettled && isAnyDown ? node.Now : recovery.NeedsProofAfter;
        if (isAnyDown) UseGatheringOfPeer();
        _schedule.Tick(node.Now, _due, Partitions, canProve: isSettled || !isAnyDown);
    }

    // Only this node can prove its partitions. It may fail again before a gathering of its own ends, and a proof that has
    // waited long for an owner would set an old point.
    private void UseGatheringOfPeer()
    {
        if (recovery.Gathered is not var (start, layout) || layout != Layout || recovery.Point?.At >= start) return;
        if (Proof?.Start + node.Settings.Links.Timeout >= start) return;
        _gathering = new Gathering(start, layout, excused: null, members: []);
        _due = start - node.Settings.Links.Interval;
    }

    /// <summary>Lets the journals catch up first, so that no write crosses twice.</summary>
    /// <returns>No member has had hints since the start that no primary has, so earlier writes are in the owners' trees.</returns>
    private async Task<bool> GatherAsync()
    {
        var (began, excused) = (node.Now, CleanStops.Excused(node.Owners));
        if (_gathering is not { } gathering || !gathering.Serves(_schedule.WantedFrom, Layout))
            _gathering = gathering = new Gathering(_schedule.Start, Layout, excused, node.Members);
        gathering.Resume(excused, node.Members);
        _schedule.Start = gathering.Start;
        for (NodeId[] shipping = []; channel.IsReady; await node.PauseAsync(node.Settings.Links.Interval))
        {
            var mayShare = gathering.Layout != 0 || CleanStops.Awaited(node.Owners).Length == 0;
            var ageMs = (long)Math.Min(ProofQuery.MaxAgeMs, (node.Now - gathering.Start).TotalMilliseconds);
            var reports = await node.ReportsAsync(
                [.. gathering.Awaited.Union(shipping)],
                mayShare ? new ProofQuery(ageMs, gathering.Excused) { Layout = gathering.Layout } : new LinkReportRequest(false));
            if (mayShare || excused is null)
                gathering.Reported(reports.Where(report => !report.Of.HasHints).Select(report => report.Of.Node));
            shipping =
            [
                .. from report in reports
                   where report.Of.Links.Any(link => link.Peer == channel.Peer && link is { Failure: "", BacklogBytes: > 0 }
                       && !(link.ShippedTo + report.Shift.Max >= gathering.Start))
                   select report.Of.Node,
            ];
            var isSharing = mayShare && node.Now - began < node.Settings.Links.CompareInterval
                && gathering.MayAdvance(Layout, reports.Select(report => report.Of.Node));
            if (shipping.Length > 0 || isSharing) continue;
            if (gathering.Finished is { } finished) recovery.Note(finished);
            return !gathering.Awaited.Any();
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
                    if (!isProof) await push.RunAsync();
                    else if (!await ProveAsync(push, partition)) failure = $"an owner of a partition in {node.Name} is down";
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

    /// <returns>False: the partition is proven only from an earlier start.</returns>
    private async Task<bool> ProveAsync(PartitionPush push, int partition)
    {
        var start = Proof!.Value.Start;
        if (Layout == 0 || Layout != _gathering?.Layout) _syncs = null;
        else if (_syncs?.Layout != Layout || _syncs.Store != node.Engine.Store) _syncs = new(Layout, node.Engine.Store);
        var reached = await push.ProveAsync(start, recovery.ProvenAt(partition), _syncs);
        recovery.Note(partition, reached);
        if (reached >= start) _schedule.Proved(partition);
        return reached >= start;
    }
}
