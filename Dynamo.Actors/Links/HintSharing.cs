using Dynamo.Core.Links;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>
/// Copies the node's hints to the primaries that are up, so that a proof finds their writes although an owner is down or
/// full. The hints stay for their owners.
/// </summary>
internal sealed class HintSharing(LinkNode node)
{
    private const int PageHints = 64;

    private TimeSpan? _sharedAt;
    private bool _isRunning;

    /// <summary>Whether a write from before a time may be in this node's hints alone. If so, a pass begins.</summary>
    public bool HasUnshared(TimeSpan before)
    {
        if (node.Engine.Figures.Hints == 0 || _sharedAt >= before) return false;
        if (!_isRunning) node.Run(RunAsync());
        return true;
    }

    private async Task RunAsync()
    {
        var start = node.Now;
        _isRunning = true;
        try
        {
            foreach (var owner in node.Engine.HintCounts().Select(count => count.Owner).ToArray())
            {
                StorageKey? after = null;
                for (; node.Engine.ScanHints(owner, after, PageHints) is [.., var last] page; after = last.Key)
                    await node.PinnedAsync([.. page.Select(hint => hint.Key)], () => ShareAsync(page));
            }
            _sharedAt = start;
        }
        catch (Exception e) when (LinkNode.IsTransient(e))
        {
            await node.PauseAsync(node.Settings.Links.Timeout);
        }
        _isRunning = false;
    }

    private async Task<bool> ShareAsync(IReadOnlyList<StoredRecord> hints)
    {
        var (view, isConfirmed) = (node.View, true);
        var resumeAt = node.Now + node.Pace.Charge(hints.Count, hints.Sum(hint => hint.Record.Versions.Bytes), node.Now);
        var items = hints.Select(hint =>
            new WriteItem(hint.Key, hint.Record.Versions, null, view.State.ModeOf(hint.Key, node.Settings.Bucket), WriteCause.Hint));
        var stored = await ReplicaWrites.SendAsync(
            [.. items], i => node.Owners.For(hints[i].Key).Primaries.ToArray().Where(view.IsHealthy), WriteAsync);
        if (stored.Count < hints.Count) throw new LinkException("no primary takes a hint");
        await node.PauseAsync(resumeAt - node.Now);
        return isConfirmed;

        async Task<WriteOutcome[]> WriteAsync(NodeId primary, WriteItem[] batch)
        {
            var outcomes = await node.WriteAsync(primary, batch);
            isConfirmed &= outcomes.Length > 0;
            return outcomes;
        }
    }
}
