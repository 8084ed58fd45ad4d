using Dynamo.Core.Identity;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Calls;

internal enum SightingVerdict
{
    Home,

    /// <summary>The client has no cluster yet, and must hear from its other contacts.</summary>
    Undecided,

    /// <summary>Another cluster that has just appeared. All members of the home cluster must be asked whether they run.</summary>
    NewRival,

    Other,

    /// <summary>The home cluster is silent, and this one continues it: after a rename, or a restart in memory.</summary>
    Successor,
}

/// <summary>Chooses a client's cluster by its contacts, and keeps the client with it (docs/decisions/identity.md).</summary>
/// <param name="timeout">How long the other contacts, or the home cluster's members, have to respond once a node has.</param>
internal sealed class HomeCluster(TimeSpan timeout)
{
    private readonly HashSet<NodeAddress> _responded = [];
    private readonly HashSet<ClusterIdentity> _reported = [];

    // The nodes of other clusters that have responded since the home cluster last did. Without a home, all nodes.
    private readonly Dictionary<NodeAddress, (ClusterSighting Seen, TimeSpan Since)> _rivals = [];

    private string? _mixedContacts;
    private TimeSpan? _lastRivalAt;

    /// <summary>Null: the client has used no node, or only one that waits for a cluster.</summary>
    public ClusterSighting? Home { get; private set; }

    /// <summary>Another cluster that responds while the home cluster has been silent for the timeout, or null.</summary>
    public ClusterSighting? Stranger { get; private set; }

    /// <summary>Why the client has no cluster although its contacts respond, or null.</summary>
    public string? Conflict => Stranger is null
        ? _mixedContacts
        : $"this client's cluster {Home} does not respond, and another cluster does: {Stranger}. "
            + "If the cluster was rebuilt, restart the application";

    /// <summary>Another cluster has responded since the home cluster last did.</summary>
    public bool HasRival => Home is not null && _rivals.Count > 0;

    /// <summary>The home cluster still has time to respond beside a rival, which must then be asked again.</summary>
    public bool AwaitsHome(TimeSpan now) => HasRival && _rivals.Values.Any(rival => now - rival.Since < timeout);

    /// <summary>Whether a node at the address has ever responded as one of the home cluster.</summary>
    public bool HasResponded(NodeAddress address) => _responded.Contains(address);

    /// <param name="contacts">By the addresses that they advertise, where those are known.</param>
    /// <param name="isVouchedFor">The client's own node, or a linked site, says that this cluster has the home's place.</param>
    public SightingVerdict Judge(
        ClusterSighting seen, IReadOnlyCollection<NodeAddress> contacts, TimeSpan now, bool isVouchedFor = false)
    {
        if (Home is not { } home) return Choose(seen, contacts, now);
        if (!seen.IsFormed) return SightingVerdict.Other;
        if (seen.Identity == home.Identity) return SightingVerdict.Home;
        // A rival at a member's address responds whenever all members are asked, which must not have them asked again at once.
        if (_rivals.Count == 0 && now - _lastRivalAt < timeout) return SightingVerdict.Other;
        if (Note(seen, now))
        {
            _lastRivalAt = now;
            return SightingVerdict.NewRival;
        }
        if (now - _rivals[seen.Source].Since < timeout) return SightingVerdict.Other;
        var isRenamed = seen.Identity.Founding == home.Identity.Founding;
        var isReplacement = seen.Name == home.Name && (isVouchedFor || (home.IsInMemory && seen.IsInMemory));
        if ((isRenamed || isReplacement) && seen.ListsMost(contacts)) return SightingVerdict.Successor;
        Stranger = seen;
        return SightingVerdict.Other;
    }

    /// <summary>The client routes by this description from now on.</summary>
    public void Use(ClusterSighting seen)
    {
        if (!seen.IsFormed) return;
        var isSame = Home?.Identity == seen.Identity;
        if (Home is not null && !isSame) _rivals.Clear();
        // A node names its engine only to a client that is choosing.
        Home = isSame ? seen with { IsInMemory = Home!.IsInMemory } : seen;
        _responded.RemoveWhere(address => !seen.Lists(address));
    }

    /// <summary>A node of the home cluster has responded, so its rivals run beside it.</summary>
    /// <returns>Those that were not known to.</returns>
    public IReadOnlyList<ClusterSighting> Responded(NodeAddress address)
    {
        if (Home is not { } home) return [];
        _responded.Add(address);
        Stranger = null;
        if (_rivals.Count == 0) return [];
        var others = _rivals.Values.Select(rival => rival.Seen).Where(seen => seen.IsFormed && seen.Identity != home.Identity);
        ClusterSighting[] found = [.. others.Where(seen => _reported.Add(seen.Identity))];
        _rivals.Clear();
        return found;
    }

    private SightingVerdict Choose(ClusterSighting seen, IReadOnlyCollection<NodeAddress> contacts, TimeSpan now)
    {
        Note(seen, now);
        ClusterSighting[] all = [.. _rivals.Values.Select(rival => rival.Seen)];
        var clusters = ClusterChoice.Among(all);
        var since = _rivals.Values.Where(rival => rival.Seen.IsFormed || clusters.Length == 0).Min(rival => rival.Since);
        if (now - since < timeout && !ClusterChoice.IsDecided(contacts, all)) return SightingVerdict.Undecided;
        _mixedContacts = clusters.Length > 1 ? ClusterChoice.Conflict("contacts", clusters) : null;
        if (clusters is [var chosen]) return seen.IsFormed && seen.Identity == chosen.Identity ? SightingVerdict.Home : SightingVerdict.Undecided;
        if (_mixedContacts is null) return SightingVerdict.Home;
        // The operator may stop one of them.
        _rivals.Clear();
        return SightingVerdict.Other;
    }

    /// <returns>True: the node had not responded as that cluster.</returns>
    private bool Note(ClusterSighting seen, TimeSpan now)
    {
        var isKnown = _rivals.TryGetValue(seen.Source, out var known) && known.Seen.Identity == seen.Identity;
        _rivals[seen.Source] = (seen, isKnown ? known.Since : now);
        return !isKnown;
    }
}
