using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Disasters;

/// <summary>A node as its <see cref="HistoryGuard"/> sees it.</summary>
/// <param name="History">Null: the store has none, and so refuses nothing.</param>
/// <param name="IsMarked">The operator has given up the store's history, so it follows a later one.</param>
internal readonly record struct OwnHistory(NodeId Self, ClusterState State, History? History, bool IsMarked);

/// <summary>
/// Keeps a node from merging a foreign <see cref="History"/>, and feeds its <see cref="HistoryCount"/>. A difference may
/// come from a store without a history, so a peer is counted by its syns.
/// </summary>
internal sealed record HistoryGuard
{
    public static readonly HistoryGuard None = new();

    public HistoryCount Count { get; private init; } = HistoryCount.None;

    public HistoryGuard HearSyn(OwnHistory own, NodeId peer, NodeAddress? address, ImmutableArray<AgreedSetting> settings) =>
        History.Find(settings) is { } theirs ? Note(own, peer, address, theirs) : this;

    /// <summary>The peer has the same state as this node.</summary>
    public HistoryGuard HearEqualState(OwnHistory own, NodeId peer, NodeAddress? address) =>
        Note(own, peer, address, History.Of(own.State, peer) with { Plan = null });

    public HistoryGuard HearDifference(OwnHistory own, NodeId peer, NodeAddress? address, ClusterState difference)
    {
        if (own.History is null || HistoryIn(difference, own.State, peer) is not { } theirs) return this;
        if (SideOf(theirs, own) is not { } side) return this with { Count = Count.WithoutPeers() };
        // A joiner that has followed a stray disk shows no history. It has no vote, but the operator must hear of it.
        if (side != HistorySide.Later || Count.Foreign.Contains(peer)) return this;
        return this with { Count = Count.With(peer, new(address, side, Abstains: true), own.State) };
    }

    /// <summary>Whether the sender of a syn has a foreign history.</summary>
    public static bool IsForeign(OwnHistory own, ImmutableArray<AgreedSetting> settings) =>
        AreForeign(own, History.Find(settings));

    public static bool Refuses(OwnHistory own, NodeId peer, ClusterState difference) =>
        AreForeign(own, HistoryIn(difference, own.State, peer));

    private static bool AreForeign(OwnHistory own, History? theirs) =>
        own.History is not null && theirs is not null && SideOf(theirs, own) is HistorySide.Earlier or HistorySide.Later;

    // A difference lacks the parts that both nodes have. Null: it has neither header nor entries.
    private static History? HistoryIn(ClusterState difference, ClusterState own, NodeId peer)
    {
        if (difference.Header == default && difference.Entries.IsEmpty) return null;
        return History.Of(difference.Ring.To.IsNone ? difference with { Ring = own.Ring } : difference, peer);
    }

    // Null: the history is a later one, and this node follows it.
    private static HistorySide? SideOf(History theirs, OwnHistory own)
    {
        var history = own.History!;
        if (!theirs.Ends(history)) return history.Ends(theirs) ? HistorySide.Earlier : HistorySide.Own;
        return own.IsMarked && !theirs.DiscardsPlanOf(history) ? null : HistorySide.Later;
    }

    private HistoryGuard Note(OwnHistory own, NodeId peer, NodeAddress? address, History theirs)
    {
        if (own.History is not { } history || SideOf(theirs, own) is not { } side) return this;
        var count = Count
            .With(own.Self, new(null, HistorySide.Own, history.IsRefilling), own.State)
            .With(peer, new(address, side, theirs.IsRefilling), own.State);
        return this with { Count = count };
    }
}
