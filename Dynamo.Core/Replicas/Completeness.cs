using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Replicas;

/// <summary>
/// Says whether a node's copies are complete, and what completes them (docs/decisions/identity.md). Replicas, fills,
/// status, backups and links ask here, and do not interpret gaps themselves.
/// </summary>
internal sealed class Completeness(ClusterView view, BucketOptions defaults, StoreGaps gaps)
{
    private readonly Placement _owners = new(view, defaults);

    /// <summary>By partition, the largest N whose buckets had no complete replica left.</summary>
    public IReadOnlyDictionary<int, int> Losses { get; init; } = ImmutableDictionary<int, int>.Empty;

    /// <summary>The partitions that this node owns and must refill.</summary>
    public IEnumerable<int> Refilling => IsRefillDue ? Enumerable.Range(0, view.Ring.PartitionCount).Where(HasGap) : [];

    /// <summary>The nodes that are down and hold up a refill.</summary>
    public IEnumerable<NodeId> Awaited => Refilling.SelectMany(p => PeersOf(p)).Distinct().Where(n => !view.IsHealthy(n)).Order();

    /// <summary>The remaining gaps are in partitions that this node can get only through a move.</summary>
    public bool MayCloseAll => IsRefillDue && view.State.Ring.IsSettled && !view.State.OpenMoves.Any() && !Refilling.Any();

    // A new store first learns whether it replaces a lost one.
    private bool IsRefillDue => gaps is { IsEmpty: false, IsNewStore: false } && !view.IsInDoubt && KnowsMajority(view.State);

    /// <summary>Whether a store's records between two tokens count in a read, listing, backup or comparison. Cheap.</summary>
    public static bool Counts(StoreGaps gaps, Token first, Token last) => !gaps.Overlaps(first, last);

    /// <inheritdoc cref="Counts(StoreGaps, Token, Token)"/>
    public static bool Counts(StoreGaps gaps, Token token) => Counts(gaps, token, token);

    /// <summary>Whether the state has the entries of most of its ring's owners.</summary>
    public static bool KnowsMajority(ClusterState state) => 2 * state.UnmetOwners.Count() < state.Ring.To.Nodes.Count();

    /// <summary>The state is that of a cluster. An earlier release's founder may have made a ring without meeting most others.</summary>
    public static bool IsFormed(ClusterState state) =>
        !state.Ring.To.IsNone && (!state.Ring.IsProvisional || KnowsMajority(state));

    /// <summary>A lost write may have only one other copy, so a refill needs every source.</summary>
    /// <returns>The sources; null: the partition has no gap, or its refill must wait.</returns>
    public ImmutableArray<NodeId>? RefillSources(int partition) =>
        IsRefillDue && HasGap(partition) && PeersOf(partition) is var all && all.All(view.IsHealthy) ? all : null;

    /// <summary>
    /// A move may skip a minority of its sources, unless a compared source is incomplete: the writes that this source has
    /// lost may be on the skipped one alone.
    /// </summary>
    /// <param name="compared">The gaps of each source during its comparison.</param>
    /// <returns>The incomplete source that the move must wait for, or null.</returns>
    public NodeId? IncompleteSourceOfMove(int partition, IReadOnlyDictionary<NodeId, StoreGaps> compared)
    {
        var (first, last) = view.Ring.Tokens(partition);
        return _owners.SendersOf(partition).All(node => node == view.Self || compared.ContainsKey(node)) ? null
            : compared.Where(source => !Counts(source.Value, first, last)).Select(source => (NodeId?)source.Key).FirstOrDefault();
    }

    /// <summary>The largest N under which some token of a fill was on no complete primary; 0: nothing is lost.</summary>
    /// <param name="compared">The gaps of each source during its comparison.</param>
    public int LostUpToN(int partition, FillCause cause, IReadOnlyDictionary<NodeId, StoreGaps> compared)
    {
        var (first, last) = view.Ring.Tokens(partition);
        return _owners.Sizes.LastOrDefault(n =>
        {
            var replicas = Placement.For(view.State, partition, n);
            var isFilled = replicas.Primaries.Contains(view.Self) ? cause == FillCause.Gap
                : cause == FillCause.Move && replicas.WillHold(view.Self);
            // A founder that never started has held nothing.
            NodeId[] held = [.. replicas.Primaries.ToArray().Where(view.State.Members.ContainsKey)];
            // If a write needed more nodes than those, a fallback has it as a hint for that founder.
            var minHeld = Math.Min(replicas.Primaries.Length, view.State.Quorums(defaults).Min(quorum => quorum.W));
            return isFilled && held.Length > 0 && held.Length >= minHeld
                && StoreGaps.HaveCommonToken(held.Select(GapsOf), first, last);
        });

        // A source that was skipped may be complete. Any other node gives nothing.
        StoreGaps GapsOf(NodeId node) => node == view.Self ? gaps : compared.GetValueOrDefault(node)
            ?? (_owners.SendersOf(partition).Contains(node) ? StoreGaps.None : StoreGaps.OfNewStore);
    }

    /// <summary>Each N under which a majority lacked some token of a fill. A state that a feed showed may be lost.</summary>
    /// <inheritdoc cref="LostUpToN" path="/param"/>
    public ImmutableArray<int> MajorityLost(int partition, IReadOnlyDictionary<NodeId, StoreGaps> compared)
    {
        var (first, last) = view.Ring.Tokens(partition);
        return
        [
            .. from n in _owners.Sizes
               let primaries = Placement.For(view.State, partition, n).Primaries.ToArray()
               where 2 * StoreGaps.MaxOverlap(Array.ConvertAll(primaries, GapsOf), first, last) > primaries.Length
               select n,
        ];

        StoreGaps GapsOf(NodeId node) => GapsDuringFill(node, compared);
    }

    /// <summary>
    /// Whether a fill shows a <see cref="PossibleLoss"/>. Crashes alone do not: they leave no disk to put back.
    /// </summary>
    /// <inheritdoc cref="LostUpToN" path="/param"/>
    public bool ShowsPossibleLoss(int partition, IReadOnlyDictionary<NodeId, StoreGaps> compared)
    {
        var (first, last) = view.Ring.Tokens(partition);
        return PossibleLoss.AreTooMany(view.State, view.State.Quorums(defaults), partition, primaries =>
            primaries.Any(IsReplaced) ? StoreGaps.MaxOverlap(Array.ConvertAll(primaries, GapsOf), first, last) : 0);

        StoreGaps GapsOf(NodeId node) => GapsDuringFill(node, compared);

        bool IsReplaced(NodeId node) => PossibleLoss.IsRemoved(view.State, node)
            || (!GapsOf(node).IsEmpty && (GapsOf(node).IsReplaced || PossibleLoss.IsReplaced(view.State, node)));
    }

    // A node that is gone gives nothing. A founder that never started has lost nothing.
    private StoreGaps GapsDuringFill(NodeId node, IReadOnlyDictionary<NodeId, StoreGaps> compared) =>
        node == view.Self ? gaps : compared.GetValueOrDefault(node)
            ?? (view.State.Members.GetValueOrDefault(node) is { IsGone: true } ? StoreGaps.OfNewStore : StoreGaps.None);

    private bool HasGap(int partition) =>
        view.Ring.Tokens(partition) is var (first, last) && !Counts(gaps, first, last) && _owners.IsInList(partition);

    private ImmutableArray<NodeId> PeersOf(int partition) =>
    [
        .. _owners.Owners(partition).Union(IncomingSourcesOf(partition))
            .Where(n => n != view.Self && !view.State.IsGone(n) && !view.State.IsUnmetOwner(n)),
    ];

    // Other nodes may count an incoming owner in write quorums already. One that is down is awaited only if it is known to
    // have received the partition: its move may wait for this refill.
    private IEnumerable<NodeId> IncomingSourcesOf(int partition) =>
        _owners.ReceiversOf(partition).Where(node =>
            view.IsHealthy(node) || view.State.Ring.Reports.GetValueOrDefault(node).Contains(partition));
}
