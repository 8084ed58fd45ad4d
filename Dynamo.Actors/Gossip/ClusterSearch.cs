using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Settings;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Finds the cluster of a node that waits for one, by the rules of <see cref="Joining"/>. It asks its seeds for their
/// directories, and gossips only with the cluster that it has chosen.
/// </summary>
internal sealed class ClusterSearch(
    OwnState own, OpenedStore store, DynamoSettings settings, WarningBoard warnings, IActorContext context)
{
    private const string Subject = "cluster";

    // A response or a call counts for so many rounds. The first round of a node that joins at once is worth no warning.
    private const int Lifetime = 3;

    // Strangers must not fill the memory.
    private const int MaxCallers = 1000;

    private readonly Dictionary<NodeAddress, (ClusterSighting Seen, int Round)> _seen = [];
    private readonly Dictionary<NodeAddress, (NodeId Node, bool IsWaiting, int Round)> _callers = [];

    private Joining _joining = new(
        own.Self.Id, own.Self.Address, settings.Cluster.Seeds, settings.Cluster.Founders.Contains(own.Self.Id), store.Copy,
        settings.Bucket);

    private ClusterSighting? _chosen;
    private string _logged = "";
    private int _round;
    private int? _firstSeenRound;

    /// <summary>The id of the node's cluster, or of the one that it is joining.</summary>
    public long? Id => own.Id ?? (_chosen is null ? null : ClusterId.Of(_chosen.State));

    /// <summary>While the node syncs the cluster that it has founded, it chooses no other.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The rounds since the node last saw a cluster, or since its start.</summary>
    public int RoundsWithoutCluster { get; private set; }

    /// <summary>The view of a waiting node, with the waiting nodes that call it. So each finds the others through the seeds.</summary>
    public ClusterView Shown => own.View with
    {
        State = _callers.Where(caller => caller.Value.IsWaiting && caller.Value.Node != own.Self.Id).Aggregate(
            ClusterState.Empty.With(own.Self),
            (state, caller) => state.With(new Member(caller.Value.Node, caller.Key, 1, MemberStatus.Joining, "", 1))),
    };

    /// <summary>The addresses of the seeds and the callers, and of the waiting nodes that those know.</summary>
    public IEnumerable<NodeAddress> Known => _joining.OtherSeeds.Union(_callers.Keys)
        .Union(Seen.Where(seen => !seen.IsFormed).SelectMany(seen => seen.State.Members.Values, (_, member) => member.Address));

    private ClusterSighting[] Seen => [.. _seen.Values.Select(entry => entry.Seen)];

    // Part of the chosen cluster's state has arrived, and must not be mixed with another's.
    private bool IsCommitted => own.State.IsFounded;

    /// <summary>Whether the node gossips with the peer at an address. Null: the peer is in this process.</summary>
    public bool Admits(NodeAddress? peer) => own.Id is not null || (_chosen is not null && (peer is null || _chosen.Lists(peer.Value)));

    /// <returns>The node with which to open a round, or null.</returns>
    public NodeAddress? RoundBegan()
    {
        if (own.Id is not null) return null;
        _round++;
        RoundsWithoutCluster = Seen.Any(seen => seen.IsFormed) || _callers.Values.Any(caller => !caller.IsWaiting) ? 0 : RoundsWithoutCluster + 1;
        foreach (var (address, _) in _seen.Where(entry => _round - entry.Value.Round > Lifetime).ToArray()) _seen.Remove(address);
        foreach (var (address, _) in _callers.Where(entry => _round - entry.Value.Round > 10 * Lifetime).ToArray()) _callers.Remove(address);
        Ask();
        Choose();
        return _chosen?.Source;
    }

    /// <summary>A node with the same cluster name, secret and settings has opened a round.</summary>
    public void CalledBy(NodeId node, NodeAddress address, bool isWaiting)
    {
        if (own.Id is not null || address == own.Self.Address) return;
        var isKnown = _callers.TryGetValue(address, out var known);
        if (isKnown || _callers.Count < MaxCallers) _callers[address] = (node, isWaiting, _round);
        if (!isWaiting && (!isKnown || known.IsWaiting)) Ask();
    }

    /// <summary>An operator's join makes its contact a seed.</summary>
    public void Introduced(NodeAddress address)
    {
        if (own.Id is not null) return;
        if (!_joining.Seeds.Contains(address)) _joining = _joining with { Seeds = _joining.Seeds.Add(address) };
        Ask();
    }

    /// <returns>The node with which to open a round, if the directory has settled the choice.</returns>
    public NodeAddress? OnDirectory(ClusterDirectory directory)
    {
        if (own.Id is not null || directory.ClusterName != settings.Cluster.Name) return null;
        var (seen, before) = (new ClusterSighting(directory.ClusterName, directory.Node, directory.State), _chosen?.Identity);
        var heededCallers = _joining.HeedsCallers(Seen);
        _seen[seen.Source] = (seen, _round);
        if (!heededCallers && _joining.HeedsCallers(Seen)) AskCallers();
        Choose();
        return _chosen?.Identity == before ? null : _chosen?.Source;
    }

    /// <summary>Call when the node has adopted a state.</summary>
    public void StateChanged()
    {
        if (own.Id is null || warnings.Find(Subject) is null) return;
        warnings.Clear(Subject);
        context.GetLogger().Info("node {0} is in the cluster {1}", own.Self.Id, ClusterIdentity.Of(settings.Cluster.Name, own.State));
        _seen.Clear();
        _callers.Clear();
        _chosen = null;
    }

    private void Ask()
    {
        foreach (var seed in _joining.OtherSeeds) Ask(seed);
        if (_joining.HeedsCallers(Seen)) AskCallers();
    }

    private void AskCallers()
    {
        foreach (var (address, _) in _callers.Where(caller => !caller.Value.IsWaiting).Take(Lifetime)) Ask(address);
    }

    private void Ask(NodeAddress node) => NodePaths.GossiperAt(context.System, node).Tell(DirectoryRequest.Whole, context.Self);

    private void Choose()
    {
        if (IsPaused || IsCommitted) return;
        _firstSeenRound = Seen.Any(seen => seen.IsFormed) ? _firstSeenRound ?? _round : null;
        (_chosen, var reason) = _joining.Choose(Seen, isLate: _round - _firstSeenRound >= 2);
        var text = _joining.Explain(_chosen is null ? reason : $"the cluster {_chosen} has not admitted it");
        warnings.Raise(Subject, text, long.MaxValue, _joining.Conditions);
        if (_round <= Lifetime || _chosen is not null || text == _logged) return;
        _logged = text;
        context.GetLogger().Warning("node {0} {1}", own.Self.Id, text);
    }
}
