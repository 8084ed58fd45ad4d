using Dynamo.Actors.Storage;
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
        var (view, unshared, isConfirmed) = (node.View, hints.Select(hint => hint.Key).ToHashSet(), true);
        var resumeAt = node.Now + node.Pace.Charge(hints.Count, hints.Sum(hint => hint.Record.Versions.Bytes), node.Now);
        await Task.WhenAll(
            from hint in hints
            from primary in node.Owners.For(hint.Key).Primaries.ToArray()
            where view.IsHealthy(primary)
            let mode = view.State.ModeOf(hint.Key, node.Settings.Bucket)
            group new WriteItem(hint.Key, hint.Record.Versions, null, mode, WriteCause.Hint) by primary into batch
            select WriteAsync(batch.Key, [.. batch]));
        if (unshared.Count > 0) throw new LinkException("no primary takes a hint");
        await node.PauseAsync(resumeAt - node.Now);
        return isConfirmed;

        async Task WriteAsync(NodeId primary, WriteItem[] items)
        {
            var outcomes = await node.WriteAsync(primary, items);
            isConfirmed &= outcomes.Length > 0;
            unshared.ExceptWith(
                items.Zip(outcomes).Where(item => item.Second != WriteOutcome.Refused).Select(item => item.First.Key));
        }
    }
}
