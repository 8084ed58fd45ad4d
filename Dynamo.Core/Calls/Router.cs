using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Calls;

/// <summary>
/// Chooses the node for a client's request (client-driven coordination, section 6.4 of the paper): the first of the key's replicas, in preference order, that
/// answers this client, or one that other requests are about to go to. A replica that lags comes after the others. When none of them answers, any other node that does coordinates the request.
/// </summary>
/// <param name="probeTimeout">Time limit for the answer to a probe.</param>
/// <param name="backOff">From a node's first failure to its next probe; see <see cref="Calls.Reach"/>.</param>
internal sealed class Router(TimeSpan probeTimeout, TimeSpan backOff)
{
    // A node's rank for a request: lower is better.
    private const int Best = 0, Doubted = 1, NotHeard = 2, Failing = 3, Stopping = int.MaxValue - 1;

    // Nodes that one request has probed: enough to find a key's replicas, and few in a cluster of hundreds.
    private const int MaxWanted = 4;

    // Bounds on the size of a message, in requests. Splitting a smaller one costs more than it gains. A larger one saves hardly anything, and its last request waits for all others.
    private const int LeastTogether = 32, MostTogether = 128;

    // Requests in flight from which a client counts as busy. One that is not keeps to a key's first replica, which keeps the key's clock short.
    private const int MinBusy = 4;

    // The nodes that have named themselves as unreachable: they are drained, and may fall silent at any moment.
    private readonly HashSet<NodeId> _stopping = [];
    private Opinion? _opinion;

    // The node that has sent State.
    private NodeId _source;
    private NodeTable<Member> _present = new();

    /// <summary>The cluster as the client knows it; null: not known yet.</summary>
    public ClusterState? State { get; private set; }

    /// <summary>The nodes that respond wait for a cluster.</summary>
    public bool HasNoRing => State is { Ring.Serving.IsNone: true };

    /// <summary>Which nodes answer this client.</summary>
    public Reach Reach { get; } = new(probeTimeout, backOff);

    /// <summary>Which nodes answer this client slowly. Going around a stall costs a client nothing, so it does that early.</summary>
    internal NodeLags Lags { get; } = new(probeTimeout, stallFactor: 1);

    /// <summary>A node that gets requests only if no other does, because the client is about to reconnect to it.</summary>
    internal NodeId? Avoided { get; set; }

    /// <summary>The node in which the client runs, and which it reaches without a connection.</summary>
    public NodeId? Home { get; set; }

    /// <summary>The cluster is known, and none of its members answers this client.</summary>
    public bool IsAlone => State is { } state && !state.Present.Any(m => Reach.Answers(m.Id));

    /// <summary>The node whose opinion of the others the client shares sees more than half of the members: it is hardly the one that is cut off.</summary>
    public bool SeesMost => _opinion is { SeesMost: true };

    /// <summary>Takes over a node's view of the cluster.</summary>
    /// <returns>
    /// False when the client knows better: a newer ring from another node that still responds, or of the same ring the
    /// view of a node that sees most members, while this one sees few.
    /// </returns>
    public bool TryUse(NodeId source, ClusterState state, IEnumerable<NodeId> unreachable)
    {
        var opinion = OpinionOf(source, state, unreachable);
        var isHeeded = IsHeeded(opinion);
        if (State is { } known)
        {
            if (state.Ring.To.IsNone && !known.Ring.To.IsNone) return false;
            // The epochs and opinions of different clusters do not compare.
            if (state.Header.FoundingId != known.Header.FoundingId) isHeeded = true;
            else if (state.Ring.Epoch == known.Ring.Epoch && !isHeeded) return false;
            else if (state.Ring.Epoch < known.Ring.Epoch && !IsRingLost(opinion)) return false;
            foreach (var (node, member) in known.Members)
                if (!state.Members.TryGetValue(node, out var now) || now.Address != member.Address) Reach.Forget(node);
        }
        State = state;
        _source = source;
        _present = new NodeTable<Member>();
        foreach (var member in state.Present) _present.Add(member.Id, member);
        Lags.Keep(node => !IsGone(node));
        Note(opinion, isHeeded);
        return true;
    }

    /// <summary>Takes over which nodes are unreachable, unless the client knows better; the state is unchanged.</summary>
    public void Use(NodeId source, IEnumerable<NodeId> unreachable)
    {
        var opinion = OpinionOf(source, State!, unreachable);
        Note(opinion, IsHeeded(opinion));
    }

    private void Note(Opinion opinion, bool isHeeded)
    {
        if (isHeeded)
        {
            _opinion = opinion;
            // Peers name a stopped node until it runs again.
            _stopping.IntersectWith(opinion.Unreachable);
        }
        if (opinion.Unreachable.Contains(opinion.Source)) _stopping.Add(opinion.Source);
        else _stopping.Remove(opinion.Source);
    }

    // A ring can be lost with the only node that had it, so the client keeps it only while its source does.
    private bool IsRingLost(Opinion opinion) =>
        opinion.SeesMost && (opinion.Source == _source || !Reach.Answers(_source) || IsGone(_source));

    private static Opinion OpinionOf(NodeId source, ClusterState state, IEnumerable<NodeId> unreachable)
    {
        ImmutableHashSet<NodeId> down = [.. unreachable];
        // A founder that has never started counts as down.
        var (present, seen) = (state.UnmetOwners.Count(), 0);
        foreach (var member in state.Present)
        {
            present++;
            if (!down.Contains(member.Id)) seen++;
        }
        return new Opinion(source, down, SeesMost: seen * 2 > present);
    }

    // A node that is cut off believes that the others are down. One that sees most members knows better, for as long as it answers and says so.
    private bool IsHeeded(Opinion opinion) =>
        opinion.SeesMost || _opinion is not { SeesMost: true } held || held.Source == opinion.Source || !Reach.Answers(held.Source) || IsGone(held.Source);

    /// <summary>The next node for a request; null when every node was tried, or there is no ring yet.</summary>
    public NodeId? Next(StorageKey key, ImmutableArray<NodeId> tried) => Next(key, tried, steering: null, now: default);

    /// <param name="steering">Lets the request pass over a replica that lags, if a later replica does not.</param>
    internal NodeId? Next(StorageKey key, ImmutableArray<NodeId> tried, Steering? steering, TimeSpan now)
    {
        if (State is not { Ring.Serving.IsNone: false } state) return null;
        NodeId? best = null, lagging = null;
        var (bestRank, wanted, place) = (int.MaxValue, 0, 0);
        foreach (var node in Placement.For(state, key, n: 1).Walk)
        {
            var isReplica = place++ < steering?.N;
            if (!isReplica && lagging is not null) break;
            if (tried.Contains(node) || IsGone(node)) continue;
            var rank = RankOf(node);
            if (rank == Best && !(isReplica && Lags.Avoids(node, steering!.Value.MinLag, now))) return node;
            if (rank == Best) lagging ??= node;
            if (rank >= NotHeard && wanted++ < MaxWanted) Reach.Want(node);
            if (rank < bestRank) (best, bestRank) = (node, rank);
        }
        if (lagging is not null) return lagging;
        // A member that is no owner yet coordinates too.
        return bestRank > Doubted && AnsweringOutside(state, tried) is { } member ? member : best;
    }

    /// <summary>
    /// The replica for a request that any replica can coordinate (docs/decisions/overload.md). A message costs more than a request in it, so this is one that other requests are about to
    /// go to. Otherwise a busy client begins a new message, if possible to a replica that is free.
    /// Null: the request goes to <see cref="Next(StorageKey, ImmutableArray{NodeId})"/>.
    /// </summary>
    /// <param name="n">The key's N.</param>
    /// <param name="backlogOf">What the client has for a node.</param>
    /// <param name="inFlight">Requests that are in flight or about to be. Many are split in halves: the nodes work on one half while the client works on the other.</param>
    public NodeId? Sharing(StorageKey key, int n, Func<NodeId, Backlog> backlogOf, int inFlight, TimeSpan now)
    {
        if (State is not { Ring.Serving.IsNone: false } state) return null;
        var replicas = Placement.For(state, key, n).Primaries;
        if (Home is { } home && replicas.Contains(home) && IsPrompt(home, now)) return home;
        var most = Math.Clamp((inFlight + 1) / 2, LeastTogether, MostTogether);
        foreach (var node in replicas)
            if (backlogOf(node).Waiting is var together && together > 0 && together < most && IsPrompt(node, now)) return node;
        // Only Next has the replicas probed that it goes around. Without a probe, a node that is back would get no requests.
        if (inFlight < MinBusy || !IsBest(replicas[0])) return null;
        NodeId? first = null;
        foreach (var node in replicas)
        {
            if (backlogOf(node) is not { Waiting: 0 } backlog || !IsPrompt(node, now)) continue;
            if (backlog.IsFree) return node;
            first ??= node;
        }
        return first;
    }

    private bool IsBest(NodeId node) => !IsGone(node) && RankOf(node) == Best;

    private bool IsPrompt(NodeId node, TimeSpan now) => IsBest(node) && !Lags.Avoids(node, Steering.ShortLag, now);

    private NodeId? AnsweringOutside(ClusterState state, ImmutableArray<NodeId> tried)
    {
        foreach (var member in state.Present)
            if (Reach.Answers(member.Id) && !tried.Contains(member.Id) && RankOf(member.Id) != Stopping) return member.Id;
        return null;
    }

    /// <summary>The members that may be asked for the directory: those that answer, or else all that are not believed down.</summary>
    public ImmutableArray<Member> Known
    {
        get
        {
            if (State is null) return [];
            ImmutableArray<Member> answering = [.. State.Present.Where(m => Reach.Answers(m.Id))];
            return answering.IsEmpty ? [.. State.Present.Where(m => !IsDoubted(m.Id))] : answering;
        }
    }

    /// <summary>Null: the node is no present member.</summary>
    internal NodeAddress? AddressOf(NodeId node) => _present.Find(node)?.Address;

    /// <summary>The present member at an address, or null.</summary>
    public NodeId? NodeAt(NodeAddress address)
    {
        foreach (var member in State?.Present ?? [])
            if (member.Address == address) return member.Id;
        return null;
    }

    // What the client has seen itself counts more than what a node believes, which may be the one that is cut off. The more often a node has failed, the later
    // its turn.
    private int RankOf(NodeId node)
    {
        if (node == Avoided || (_stopping.Count > 0 && _stopping.Contains(node))) return Stopping;
        var isDoubted = IsDoubted(node);
        if (Reach.Answers(node)) return isDoubted ? Doubted : Best;
        var failures = Reach.Failures(node);
        return failures == 0 && !isDoubted ? NotHeard : Failing + failures;
    }

    private bool IsDoubted(NodeId node) => _opinion is { Unreachable.Count: > 0 } opinion && opinion.Unreachable.Contains(node);

    // A removed node may still be an owner, until its partitions have moved.
    private bool IsGone(NodeId node) => _present.Find(node) is null;

    /// <summary>What a node believes of the others.</summary>
    /// <param name="SeesMost">More than half of the members, itself included, are not unreachable to it.</param>
    private sealed record Opinion(NodeId Source, ImmutableHashSet<NodeId> Unreachable, bool SeesMost);
}
