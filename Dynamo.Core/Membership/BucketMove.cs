using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>
/// The move of a bucket's keys to their primaries under a new N (docs/decisions/membership.md). Like a plan, it starts
/// when every member has acknowledged it, and ends by their reports.
/// </summary>
/// <param name="Generation">Raised by each further change of N, which discards the reports.</param>
/// <param name="FormerNs">Each N under which keys may have been written. Empty once the move is complete.</param>
/// <param name="Reports">The ring epoch under which each node has handed off its keys; 0: it only knows of the move.</param>
internal sealed record BucketMove(
    long Generation, int N, ImmutableSortedSet<int> FormerNs, ImmutableSortedDictionary<NodeId, long> Reports)
{
    private const int WsPerMove = 1024;

    public static readonly BucketMove None = new(0, 0, [], ImmutableSortedDictionary<NodeId, long>.Empty);

    public bool IsOpen => !FormerNs.IsEmpty;

    public int MaxN => Math.Max(N, FormerNs.Max);

    /// <summary>Identifies the move apart from its reports. Of two moves of a bucket, the greater id wins.</summary>
    public (long, bool, int, long) Id => (Generation, !IsOpen, N, FormerNs.Aggregate(0L, (bits, n) => bits | (1L << n)));

    /// <summary>
    /// Opens, acknowledges and completes moves as a node adopts a state. Every node checks that a move covers the N that
    /// it has used: concurrent changes come without such a move.
    /// </summary>
    public static ClusterState Track(ClusterState before, ClusterState state, NodeId self, BucketOptions defaults)
    {
        foreach (var (bucket, record) in state.BucketTable.Records)
        {
            var (n, move) = (state.OptionsOf(bucket, defaults).Quorum.N, record.Move ?? None);
            // A new node learns the existing buckets before it learns the ring.
            var used = before.Ring.To.IsNone ? n : before.OptionsOf(bucket, defaults).Quorum.N;
            var former = move.IsOpen ? before.OpenMoveOf(bucket)?.FormerNs ?? [] : [];
            move = move.Covering(n, used == n ? former : former.Add(used));
            if (!move.IsOpen) continue;
            state = NoteFormerW(before, state, bucket, move, defaults);
            move = move.With(self, 0);
            var isComplete = state.Ring is { IsSettled: true, Epoch: > 0 } && !move.Unfinished(state).Any();
            state = state.With(bucket, isComplete ? None with { Generation = move.Generation, N = n } : move);
        }
        return state;
    }

    /// <summary>The lowest W under which the keys of a moving bucket may have been written; 1 if no node has recorded it.</summary>
    public static int FormerW(ClusterState state, string bucket) =>
        state.Entries[EntryTag.FormerW, bucket].Version is var version && version / WsPerMove == state.MoveOf(bucket)?.Generation
            ? WsPerMove - (int)(version % WsPerMove) : 1;

    /// <summary>This move if it leads from all of these former Ns to this N; otherwise a successor that does.</summary>
    public BucketMove Covering(int n, ImmutableSortedSet<int> former)
    {
        var isRedirected = Generation > 0 && N != n;
        return !isRedirected && former.IsSubsetOf(FormerNs) ? this
            : new(Generation + 1, n, FormerNs.Union(isRedirected ? former.Add(N) : former), None.Reports);
    }

    /// <summary>The members that may still coordinate requests under a former N.</summary>
    public IEnumerable<NodeId> Unaware(ClusterState state) => state.RingMembers.Where(node => !Reports.ContainsKey(node));

    /// <summary>The members that may still hold the only copy of a write.</summary>
    public IEnumerable<NodeId> Unfinished(ClusterState state) =>
        state.RingMembers.Where(node => Reports.GetValueOrDefault(node) < state.Ring.Epoch);

    public BucketMove With(NodeId node, long epoch) =>
        Reports.GetValueOrDefault(node, -1) >= epoch ? this : this with { Reports = Reports.SetItem(node, epoch) };

    public BucketMove Merge(BucketMove other) => Id.CompareTo(other.Id) switch
    {
        < 0 => other,
        > 0 => this,
        0 => other.Reports.Aggregate(this, (move, report) => move.With(report.Key, report.Value)),
    };

    public bool Equals(BucketMove? other) => other is not null && Id == other.Id && Reports.SequenceEqual(other.Reports);

    public override int GetHashCode() => Id.GetHashCode();

    // Each node notes the W that it has used as it learns of the move. The lowest W has the highest version.
    private static ClusterState NoteFormerW(
        ClusterState before, ClusterState state, string bucket, BucketMove move, BucketOptions defaults)
    {
        if (before.Ring.To.IsNone || before.MoveOf(bucket)?.Id == move.Id) return state;
        var w = before.OptionsOf(bucket, defaults).Quorum.W;
        if (before.OpenMoveOf(bucket) is not null) w = Math.Min(w, FormerW(before, bucket));
        return state.With(state.Entries.With(EntryTag.FormerW, bucket, new(((move.Generation + 1) * WsPerMove) - w)));
    }
}
