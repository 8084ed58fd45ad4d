using Dynamo.Actors.Settings;
using Dynamo.Core.Links;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Links;

/// <summary>
/// Anti-entropy with one data centre, for the partitions of which this node is the first owner: a routine pass now and
/// then, and a proof whenever the recovery point needs one. The first pass is the seeding.
/// </summary>
internal sealed class LinkComparer(LinkNode node, LinkChannel channel, RecoveryTracker recovery)
{
    private const int Streams = 12;

    private readonly LinkSettings _settings = node.Settings.Links;

    public Proof? Proof { get; private set; }

    /// <summary>Why the last pass was incomplete, or null.</summary>
    public string? Failure { get; private set; }

    private IEnumerable<int> Partitions =>
        Enumerable.Range(0, node.View.Ring.PartitionCount).Where(p => node.ComparerOf(p) == node.View.Self);

    // The margin exceeds the error with which members convert each other's times.
    private TimeSpan? ProofDue => recovery.NeedsProofAfter + _settings.Interval;

    private int[] Unproven => [.. Partitions.Where(p => !(Proof?.Start >= ProofDue && Proof!.Value.Partitions.Contains(p)))];

    public async Task RunAsync()
    {
        var (routineAt, retryAt, backoff) = (node.Now + _settings.Timeout, node.Now, _settings.Interval);
        for (; !channel.IsClosed; await node.PauseAsync(_settings.Interval))
        {
            if (!channel.IsReady || !node.Links.MayCompare(node.Name, channel.Peer)) continue;
            var (start, isRoutine) = (node.Now, node.Now >= routineAt);
            var isWanted = start >= ProofDue && start >= retryAt && node.Members.All(node.View.IsHealthy)
                && Unproven.Length > 0;
            if (!isWanted && !isRoutine) continue;
            var canProve = await AwaitMembersAsync(start);
            var isStalled = !(recovery.Point?.At > start - _settings.CompareInterval);
            if (canProve && (isWanted || isStalled))
            {
                if (!(isWanted && Proof?.Start >= ProofDue)) Proof = new Proof(start, PartitionSet.Empty);
                await PassAsync(Unproven, isProof: true);
                backoff = Failure is null
                    ? _settings.Interval : TimeSpan.FromTicks(Math.Min(2 * backoff.Ticks, _settings.Timeout.Ticks));
                retryAt = node.Now + backoff;
                if (Failure is null) (isRoutine, routineAt) = (false, node.Now + _settings.CompareInterval);
            }
            if (!isRoutine) continue;
            await PassAsync(Partitions, isProof: false);
            routineAt = node.Now + _settings.CompareInterval;
        }
    }

    /// <summary>Lets the journals catch up first, so that no write crosses twice.</summary>
    /// <returns>Every member has been without hints since the start, so earlier writes are in the owners' trees.</returns>
    private async Task<bool> AwaitMembersAsync(TimeSpan start)
    {
        var withHints = node.Members.ToHashSet();
        for (; channel.IsReady; await node.PauseAsync(_settings.Interval))
        {
            var reports = await node.ReportsAsync(node.Members);
            withHints.ExceptWith(reports.Where(report => !report.Of.HasHints).Select(report => report.Of.Node));
            var isShipping = reports.Any(report => report.Of.Links.Any(link => link.Peer == channel.Peer
                && link is { Failure: "", BacklogBytes: > 0 } && !(link.ShippedTo + report.Shift.Max >= start)));
            if (!isShipping) return withHints.Count == 0;
        }
        return false;
    }

    private async Task PassAsync(IEnumerable<int> partitions, bool isProof)
    {
        var (open, failure) = (new Queue<int>(partitions), (string?)null);
        await Task.WhenAll(Enumerable.Range(0, Streams).Select(async _ =>
        {
            while (channel.IsReady && open.TryDequeue(out var partition))
            {
                try
                {
                    var push = new PartitionPush(node, channel, partition);
                    await (isProof ? push.ProveAsync() : push.RunAsync());
                    if (isProof && Proof is { } proof) Proof = proof with { Partitions = proof.Partitions.Add(partition) };
                }
                catch (Exception e) when (LinkNode.IsTransient(e))
                {
                    failure = e.Message;
                }
            }
        }));
        Failure = failure ?? (open.Count > 0 ? $"the link to {channel.Peer} is down" : null);
    }
}
