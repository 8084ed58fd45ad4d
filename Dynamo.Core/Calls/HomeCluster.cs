using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Calls;

/// <summary>A cluster as one of its nodes has described it.</summary>
/// <param name="Source">That node's address.</param>
/// <param name="IsFormed">False for a node without a ring, or one that knows too few of its owners.</param>
internal sealed record ClusterSighting(
    string Name, long FoundingId, NodeAddress Source, ImmutableHashSet<NodeAddress> Members, bool IsFormed)
{
    private const int MaxAddressesShown = 3;

    public static ClusterSighting Of(string name, NodeId source, ClusterState state) => new(
        name, state.Header.FoundingId, state.Members.GetValueOrDefault(source)?.Address ?? default,
        [.. state.Present.Select(member => member.Address)], Completeness.KnowsMajority(state));

    public override string ToString()
    {
        var shown = Members.Select(address => address.ToString()).Order(StringComparer.Ordinal).Take(MaxAddressesShown);
        return $"'{Name}' at {string.Join(", ", shown)}{(Members.Count > MaxAddressesShown ? " and others" : "")}";
    }
}

internal enum SightingVerdict
{
    Home,

    /// <summary>Another cluster that has just appeared. All members of the home cluster must be asked whether they run.</summary>
    NewRival,

    Other,

    /// <summary>The home cluster is silent, and this one may be it after a rebuild or a rename.</summary>
    Successor,
}

/// <summary>Keeps a client with the cluster that responded first (docs/decisions/requests.md).</summary>
/// <param name="timeout">How long the home cluster's members have to respond once a rival has.</param>
internal sealed class HomeCluster(TimeSpan timeout)
{
    private readonly HashSet<NodeAddress> _responded = [];

    // The members of the clusters that have responded beside the home cluster.
    private readonly HashSet<NodeAddress> _foreign = [];

    // The clusters that have responded since the home cluster last did, by the node that responded.
    private readonly Dictionary<NodeAddress, (ClusterSighting Seen, TimeSpan Since)> _rivals = [];

    public ClusterSighting? Home { get; private set; }

    /// <summary>Whether a node at the address has ever responded as one of the home cluster.</summary>
    public bool HasResponded(NodeAddress address) => _responded.Contains(address);

    public SightingVerdict Judge(ClusterSighting seen, TimeSpan now)
    {
        if (Home is not { } home) return SightingVerdict.Home;
        var hasSameName = seen.Name == home.Name;
        var sharesAddress = seen.Members.Overlaps(home.Members);
        // Founders that have not met describe one cluster by different addresses.
        if (hasSameName && !home.IsFormed) return SightingVerdict.Home;
        if (hasSameName && sharesAddress && !IsStranger(seen, home)) return SightingVerdict.Home;
        if (!seen.IsFormed) return SightingVerdict.Other;

        // A copy may list the addresses of its original, but the original has never responded as the copy.
        var isInPlace = sharesAddress && (hasSameName || HasResponded(seen.Source));
        if (!isInPlace && _foreign.Overlaps(seen.Members)) return SightingVerdict.Other;
        if (_rivals.TryAdd(seen.Source, (seen, now))) return SightingVerdict.NewRival;
        var isHomeSilent = now - _rivals[seen.Source].Since >= timeout;
        return isHomeSilent && (hasSameName || isInPlace) ? SightingVerdict.Successor : SightingVerdict.Other;
    }

    /// <summary>The client routes by this description from now on.</summary>
    public void Use(ClusterSighting seen, bool isSuccessor)
    {
        if (isSuccessor) _rivals.Clear();
        // A founder that has lost its disk knows less of the cluster than the client does.
        if (!seen.IsFormed && Home is { IsFormed: true }) return;
        Home = seen;
        _responded.IntersectWith(seen.Members);
    }

    /// <summary>A node of the home cluster has responded, so its rivals run beside it.</summary>
    /// <returns>Those that were not known to.</returns>
    public IReadOnlyList<ClusterSighting> Responded(NodeAddress address)
    {
        _responded.Add(address);
        if (_rivals.Count == 0) return [];
        List<ClusterSighting> found = [];
        foreach (var (seen, _) in _rivals.Values)
        {
            if (!_foreign.Overlaps(seen.Members)) found.Add(seen);
            _foreign.UnionWith(seen.Members);
        }
        _rivals.Clear();
        return found;
    }

    // The id alone says nothing: it changes when a founder that has lost its disk rejoins.
    private static bool IsStranger(ClusterSighting seen, ClusterSighting home) =>
        seen.IsFormed && seen.FoundingId != home.FoundingId && !seen.Members.IsSupersetOf(home.Members);
}
