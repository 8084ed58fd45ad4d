using Akka.Event;
using Dynamo.Core.Disasters;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Gossip;

/// <summary>Tells the operator, and the peers themselves, of the foreign histories in this node's count.</summary>
internal sealed class ForeignPeers(IGossipNode node, OwnStore store, WarningBoard warnings, ILoggingAdapter log)
{
    // No failure detector watches a node that is outside the ring of either side.
    private const long ShownAfterSynMs = 20_000;
    private readonly Dictionary<NodeId, long> _heardAtMs = [];
    private readonly HashSet<NodeId> _answered = [];

    /// <returns>True, once in a round: the peer is foreign, and must get a syn so that it counts this node.</returns>
    public bool HeardSyn(NodeId peer)
    {
        if (!store.Histories.Foreign.Contains(peer)) return false;
        _heardAtMs[peer] = node.NowMs;
        return _answered.Add(peer);
    }

    public void RoundBegan()
    {
        _answered.Clear();
        Report();
    }

    public void Report()
    {
        var (count, isOutvoted) = (store.Histories, store.IsOutvoted);
        foreach (var side in (ReadOnlySpan<HistorySide>)[HistorySide.Earlier, HistorySide.Later])
        {
            NodeId[] peers = [.. count.Foreign.Where(peer => count.Shown[peer].Side == side && (isOutvoted || IsRunning(peer)))];
            var text = peers.Length == 0 ? null
                : isOutvoted ? HistoryWarnings.Outvoted(node.Self.Id, peers, side)
                : HistoryWarnings.Refusal(peers, side);
            warnings.Report($"history {side}", text, log);
        }
    }

    private bool IsRunning(NodeId peer) =>
        (node.State.Members.GetValueOrDefault(peer) is { IsGone: false } && !node.IsUnreachable(peer))
        || (_heardAtMs.TryGetValue(peer, out var heardAtMs) && node.NowMs - heardAtMs < ShownAfterSynMs);
}
