using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using Akka.Remote;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.Errors;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>The proxy's knowledge of the cluster, and its questions to the nodes: for the directory, through ClusterClient or directly, and probes.</summary>
internal sealed class ClusterAccess(ExtendedActorSystem system, DynamoClientOptions options, Random random, IActorRef proxy)
{
    // A node that is up has told its address by then.
    private static readonly TimeSpan NameLimit = TimeSpan.FromSeconds(2);
    private readonly DirectoryQuestions _questions = new(random, options.Contacts);
    private readonly Dictionary<NodeId, IActorRef> _coordinators = [];
    private readonly ConnectionLog _log = new(options.Loggers.CreateLogger("Dynamo.Client"));
    private readonly HomeCluster _home = new(options.AttemptTimeout);

    // The addresses that have responded as nodes of the home cluster on their current connections.
    private readonly HashSet<NodeAddress> _checked = [];
    private readonly AdmittedPeers _admitted = AdmittedPeers.Of(system);
    // The addresses that contacts advertise, where those differ from the given ones. Any thread may add one.
    private readonly ConcurrentDictionary<NodeAddress, NodeAddress> _advertised = [];

    private IActorRef _entrance = ActorRefs.Nobody;

    public Router Router { get; } = new(options.AttemptTimeout, backOff: options.AttemptTimeout * 2);

    /// <summary>Null: no node has described the cluster yet.</summary>
    public ClusterDirectory? Directory { get; private set; }

    /// <inheritdoc cref="HomeCluster.Conflict"/>
    public string? Conflict => _home.Conflict;

    /// <summary>The directory of <see cref="HomeCluster.Stranger"/>.</summary>
    public ClusterDirectory? Stranger { get => _home.Stranger is null ? null : field; private set; }

    /// <summary>A contact has responded, and the choice of a cluster waits for the others, or for the home cluster.</summary>
    public bool IsUndecided { get; private set; }

    /// <summary>Whether <see cref="LookForContacts"/>, which opens sockets of its own, can work.</summary>
    public bool UsesTcp => system.Provider.DefaultAddress.Protocol.EndsWith(".tcp", StringComparison.Ordinal);

    /// <summary>The only contact is the node in whose actor system the client runs.</summary>
    public bool IsInsideContact { get; } = options.Contacts is [var contact]
        && contact.Host == system.Provider.DefaultAddress.Host && contact.Port == system.Provider.DefaultAddress.Port;

    private NodeAddress[] Contacts => [.. options.Contacts.Select(given => _advertised.GetValueOrDefault(given, given)).Distinct()];

    /// <summary>Opens the way to the contacts, and asks each, which shows if they mix clusters.</summary>
    /// <param name="context">The proxy's. The entrance is its child.</param>
    public void Open(IUntypedActorContext context)
    {
        var contacts = options.Contacts.Select(c => NodePaths.ContactPoint(system.Provider.DefaultAddress, c)).ToImmutableHashSet();
        _entrance = context.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(system).WithInitialContacts(contacts)), "entrance");
        if (IsInsideContact) return;
        system.EventStream.Subscribe(proxy, typeof(DisassociatedEvent));
        AskEachContact();
    }

    /// <summary>Asks again for the choice of a cluster, unless the home cluster has responded meanwhile.</summary>
    public void AskForChoice()
    {
        if (_home.Home is null || _home.HasRival) AskEachContact();
    }

    private void AskEachContact()
    {
        foreach (var contact in Contacts) Ask(contact);
    }

    /// <summary>
    /// Akka.Remote drops what is sent to a node by another address than its own: by "localhost", or by an IP address
    /// where the node has a name. So each silent contact is asked for its own address, and then for the directory.
    /// </summary>
    public void LookForContacts()
    {
        foreach (var contact in options.Contacts.Where(contact => !_home.HasResponded(contact))) _ = LookForAsync(contact);
    }

    public void AskDirectory(TimeSpan now)
    {
        var (byContacts, nodes) = _questions.Ask(Router, now);
        if (byContacts) AskContacts();
        foreach (var address in nodes) Ask(address);
    }

    /// <summary>Asks more nodes after a request that failed for want of answers: the one that it went to may be cut off from the others.</summary>
    public void Doubt(TimeSpan now)
    {
        foreach (var address in _questions.Failed(Router, now)) Ask(address);
    }

    /// <summary>Asks again after replies that were made in another state of the cluster, unless that was a moment ago.</summary>
    public void Seen(ulong stateHash, TimeSpan now)
    {
        _questions.Used();
        if (Directory is { } directory && directory.StateHash != stateHash && _questions.IsTime(now)) AskDirectory(now);
    }

    /// <summary>Asks nodes that requests avoid whether they are back. The directory is what every node that serves can tell.</summary>
    public void Probe(TimeSpan now)
    {
        _log.Look(Router);
        foreach (var node in Router.Reach.Probes(now))
            if (Router.State!.Members.TryGetValue(node, out var member)) Ask(member.Address);
    }

    /// <param name="directory">A node's response.</param>
    /// <param name="vouchedId">The id of a cluster that a linked site lists in the place of this client's, or null.</param>
    /// <param name="now">On the monotonic clock.</param>
    /// <returns>False when the client knows better, or the directory is another cluster's.</returns>
    public bool TryUse(ClusterDirectory directory, long? vouchedId, TimeSpan now)
    {
        var conflict = Conflict;
        var seen = new ClusterSighting(directory.ClusterName, directory.Node, directory.State) { IsInMemory = directory.IsInMemory };
        // A node's own client is in that node's cluster.
        var isVouchedFor = IsInsideContact || seen.Identity.Founding == vouchedId;
        var verdict = _home.Judge(seen, IsInsideContact ? [seen.Source] : Contacts, now, isVouchedFor);
        if (ReferenceEquals(_home.Stranger, seen)) Stranger = directory;
        IsUndecided = verdict == SightingVerdict.Undecided || _home.AwaitsHome(now);
        if (Conflict is not null && Conflict != conflict) _log.NoCluster(Conflict);
        if (verdict == SightingVerdict.NewRival) AskAllMembers(now);
        var isUsed = verdict is SightingVerdict.Home or SightingVerdict.Successor
            && Router.TryUse(directory.Node, directory.State, directory.Unreachable);
        if (!isUsed && verdict != SightingVerdict.Home)
        {
            Disconnected(seen.Source);
            return false;
        }
        if (isUsed) _home.Use(seen);
        _questions.Answered();
        Heard(directory.Node, seen.Source);
        if (!isUsed) return false;
        Directory = directory;
        _coordinators.Clear();
        return true;
    }

    /// <summary>The node has the state that the client knows, and so is of its cluster.</summary>
    public void Use(DirectoryUnchanged unchanged, NodeAddress address)
    {
        _questions.Answered();
        if (Router.NodeAt(address) is not { } node) return;
        Router.Use(node, unchanged.Unreachable);
        // A node that names itself is being drained: it takes no requests, and those sent while it ends would get no answer.
        if (!unchanged.Unreachable.Contains(node)) Heard(node, address);
    }

    /// <summary>The address of the node that has an actor. One in the client's own process has no host.</summary>
    public NodeAddress AddressOf(Address address) =>
        address.Host is null ? AddressOf(system.Provider.DefaultAddress) : new NodeAddress(address.Host, address.Port ?? 0);

    /// <summary>Whether requests may go to a member: the process at its address is known to be of the client's cluster.</summary>
    public bool IsChecked(NodeId node) =>
        Router.AddressOf(node) is not { } address || (IsInsideContact ? IsAdmitted(address) : _checked.Contains(address));

    /// <summary>Asks a member which cluster it is of.</summary>
    /// <returns>The request. A dead letter has this instance, but not its recipient.</returns>
    public DirectoryRequest Check(NodeId node)
    {
        var request = Question();
        NodePaths.GossiperAt(system, Directory!.State.Members[node].Address).Tell(request, proxy);
        return request;
    }

    /// <summary>The next connection to the address may reach another process.</summary>
    public void Disconnected(NodeAddress address)
    {
        if (_checked.Remove(address) && Router.NodeAt(address) is { } node && Router.Reach.Answers(node))
            Router.Reach.Forget(node);
    }

    /// <summary>The options of the key's bucket.</summary>
    public BucketOptions OptionsOf(StorageKey key) => Directory!.State.OptionsOf(key.Bucket, Directory.Defaults);

    /// <summary>Names the nodes that a request cannot go around, as in "n1,n3".</summary>
    /// <returns>Null: there are none, or the ring is unknown.</returns>
    public string? AwaitedBy(ClientRequest request)
    {
        if (Directory is not { State.Ring.Serving.IsNone: false } directory) return null;
        var bucket = request.BucketName;
        // The request may need each of the former primaries, which the client does not know.
        if (directory.IsMoving(bucket)) return $"the former primaries of {bucket}";
        var count = request.AwaitedReplicas(directory.State.OptionsOf(bucket, directory.Defaults));
        if (count <= 0) return null;
        var replicas = Placement.For(directory.State, request.Key, count).Primaries;
        return replicas is [var only] ? only.Name : string.Join(',', replicas.ToArray().Order());
    }

    /// <summary>A node that does not know a bucket as linearizable would serve a stale read of it.</summary>
    public StaleReads StaleOf(ClientRequest request) =>
        request.Stale == StaleReads.Allowed && IsLinearizable(request) ? StaleReads.Never : request.Stale;

    /// <summary>The reply to a page that the cluster would not serve. It leaves all keys to single requests.</summary>
    /// <returns>Null: the request may be sent.</returns>
    public ClientReply? DeclineOf(ClientRequest request) => request switch
    {
        GetPageRequest when !PageRules.AllowsReads(Directory!.State, request.BucketName) => new GetPageReply(0, []),
        PutPageRequest when !PageRules.AllowsReads(Directory!.State, request.BucketName) => new PutPageReply(0, []),
        _ => null,
    };

    /// <summary>The refusal of a write that relies on siblings, in a bucket that would discard them.</summary>
    /// <returns>Null: the request may be sent.</returns>
    public Violation? WhyNoSiblings(ClientRequest request)
    {
        if (!request.RequiresSiblings) return null;
        var bucket = request.BucketName;
        if (Directory!.State.OptionsOf(bucket, Directory.Defaults).Conflicts == ConflictMode.Siblings) return null;
        return new(
            $"bucket {bucket} is declared with siblings, but is last-write-wins, so writes would lose each other; "
            + $"run: dynamo admin bucket {ShellQuoting.Quote(bucket)} --conflicts siblings",
            "bucket", Code: FailureCodes.NoSiblings);
    }

    /// <summary>A node has denied that a bucket is linearizable, although others know it to be. Gossip may be late.</summary>
    public bool IsFromUninformedNode(ClientReply reply, ClientRequest request) =>
        reply is RequestFailed { Violation.Code: FailureCodes.NotLinearizable } && IsLinearizable(request);

    /// <summary>Null: the node is no member any more.</summary>
    public IActorRef? CoordinatorOf(NodeId node)
    {
        if (_coordinators.TryGetValue(node, out var known)) return known;
        if (!Directory!.State.Members.TryGetValue(node, out var member) || member.IsGone) return null;
        return _coordinators[node] = NodePaths.Of(system, node, member.Address, NodePaths.Coordinator);
    }

    private bool IsLinearizable(ClientRequest request) =>
        Directory is { State: { BucketTable.Linearizable.Count: > 0 } state } && state.IsLinearizable(request.BucketName);

    private void Heard(NodeId node, NodeAddress address)
    {
        Router.Reach.Heard(node);
        _checked.Add(address);
        foreach (var other in _home.Responded(address)) _log.TwoClusters(_home.Home!, other);
    }

    private void AskAllMembers(TimeSpan now)
    {
        // The contacts' names may lead to other nodes by now.
        if (UsesTcp && !IsInsideContact) LookForContacts();
        foreach (var member in Directory!.State.Present)
        {
            Router.Reach.Asked(member.Id, now);
            Ask(member.Address);
        }
    }

    private bool IsAdmitted(NodeAddress address) => address == options.Contacts[0] || _admitted.Contains(address);

    private async Task LookForAsync(NodeAddress contact)
    {
        using var limit = new CancellationTokenSource(NameLimit);
        try
        {
            var ssl = TransportCommands.SslOf(system);
            var found = await PortForwards.Of(system).DiscoverAsync(contact.Host, contact.Port, ssl, limit.Token);
            if (found is not { } own) return;
            var advertised = new NodeAddress(own.Host, own.Port);
            _advertised[contact] = advertised;
            if (advertised != contact) NodePaths.GossiperAt(system, advertised).Tell(new DirectoryRequest(DirectoryRequest.Choosing), proxy);
        }
        catch (ConfigurationException)
        {
            // Without a certificate file, only contacts that are given by their advertised address are found.
        }
    }

    private void AskContacts()
    {
        // ClusterClient would buffer the frequent requests to a node that stays silent, and then warn of each.
        if (IsInsideContact)
        {
            Ask(options.Contacts[0]);
            return;
        }
        var request = new ClusterClient.Send($"/user/{NodePaths.Root}/{NodePaths.Gossiper}", Question(), true);
        _entrance.Tell(request, proxy);
    }

    /// <summary>Asks a node for the directory. A node's own client lets its node gossip with a stranger first.</summary>
    public void Ask(NodeAddress address)
    {
        if (!IsInsideContact || IsAdmitted(address)) NodePaths.GossiperAt(system, address).Tell(Question(), proxy);
        else NodePaths.GossiperAt(system, options.Contacts[0]).Tell(new Introduce(address), proxy);
    }

    private DirectoryRequest Question()
    {
        if (_home.Home is null || _home.HasRival) return new(DirectoryRequest.Choosing);
        // If no member responds, nodes of 0.15.0 may have taken their addresses, and those would reject the flag.
        return new(Directory!.StateHash) { WantsMoves = Directory.State.Level >= FeatureLevel.V0160 && !Router.IsAlone };
    }
}
