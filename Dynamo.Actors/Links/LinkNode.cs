using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>
/// The node as the parts of its link actor see it. Their async methods await only tasks from this class and from each
/// other, one awaiter per task, so all their code runs in the actor's turns and needs no lock.
/// </summary>
/// <param name="resume">Calls an action in a turn of the actor once a task has ended.</param>
internal sealed class LinkNode(
    DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace, LossRecord losses,
    IActorContext actor, Action<Task, Action> resume)
{
    private readonly ClusterSeal _seal = new(settings.Cluster.Secret);
    private (int Partitions, ImmutableArray<AgreedSetting> Settings) _agreed;

    public DynamoSettings Settings => settings;

    public IStorageEngine Engine => engine;

    public HintsUnderWay UnderWay => underWay;

    public BackgroundPace Pace => pace;

    public ActorSystem System { get; } = actor.System;

    public ILoggingAdapter Log { get; } = actor.GetLogger();

    public BackgroundFailures Failures { get; } = new(actor.GetLogger());

    public DamagedRecords Damaged { get; } = new(actor.Parent);

    public ExpiryClock Clock { get; } = new(actor.System.Scheduler);

    public Placement Owners { get; set; } = new(new ClusterView(settings.Node.Id, ClusterState.Empty, []), settings.Bucket);

    public ClusterView View => Owners.View;

    public LinkState Links => View.State.Links;

    /// <summary>Of this data centre.</summary>
    public string Name => settings.Cluster.Name;

    public SiteCompleteness Site => new(Name, View.State);

    /// <summary>With the ring's partition count, which a split has raised above the setting.</summary>
    public ImmutableArray<AgreedSetting> Agreed
    {
        get
        {
            var partitions = View.Ring.IsNone ? settings.Partitions : View.Ring.PartitionCount;
            if (_agreed.Partitions != partitions)
                _agreed = (partitions, AgreedSettings.Of(settings with { Partitions = partitions }, System.Settings.Config));
            return _agreed.Settings;
        }
    }

    public bool HasLosses => !losses.UpToN.IsEmpty;

    /// <summary>The store may have been refilled from a peer with losses; <see cref="LinkUpkeep"/> finds out.</summary>
    public bool IsUnchecked { get; set; } = true;

    /// <summary>The node may hold keys that the other sites have reaped.</summary>
    public bool MayBeCopy => Copies.Holds(View.State.Site, IsUnchecked || !engine.Gaps.IsEmpty || HasLosses);

    public TimeSpan Now => System.Scheduler.MonotonicClock;

    public bool IsServing => !View.Ring.IsNone && !View.IsInDoubt;

    /// <summary>The nodes that may have acknowledged writes.</summary>
    public NodeId[] Members => [.. View.State.RingMembers.Order()];

    public IActorRef Gossiper => NodePaths.GossiperAt(System, AddressOf(View.Self));

    /// <summary>The failures that the next attempt may not meet. Any other exception restarts the actor.</summary>
    public static bool IsTransient(Exception e) =>
        e is LinkException or AskTimeoutException or StoreException or MalformedBytesException;

    public static T Expect<T>(object response) => response is T expected ? expected
        : throw new LinkException((response as AdminRefused)?.Reason ?? $"unexpected response {response.GetType().Name}");

    public ulong SealOf(string datacenter) => _seal.Of(datacenter, new NodeId("(link)"), 0);

    public LinkRequest RequestTo(string peer, IWireMessage message) =>
        new(Name, peer, SealOf(Name), Links.Hash, PackedMessage.Pack(message));

    /// <summary>The node that compares a partition with other data centres. A first owner holds every bucket.</summary>
    public NodeId? ComparerOf(int partition) =>
        Owners.Owners(partition).Where(View.IsHealthy).Cast<NodeId?>().FirstOrDefault();

    public IActorRef ActorOf(NodeId member, string name) => NodePaths.Of(System, member, AddressOf(member), name);

    public IActorRef LinksOf(NodeId member) => NodePaths.LinksAt(System, AddressOf(member));

    /// <summary>Starts work that nobody awaits.</summary>
    public void Run(Task work) => resume(work, () => work.GetAwaiter().GetResult());

    public Task<T> InTurn<T>(Task<T> task)
    {
        var resumed = new TaskCompletionSource<T>();
        resume(task, () => resumed.SetFromTask(task));
        return resumed.Task;
    }

    public Task InTurn(Task task)
    {
        var resumed = new TaskCompletionSource();
        resume(task, () => resumed.SetFromTask(task));
        return resumed.Task;
    }

    public Task PauseAsync(TimeSpan time) => time > TimeSpan.Zero ? InTurn(System.Pause(time)) : Task.CompletedTask;

    public async Task<T> AskAsync<T>(IActorRef target, object request, TimeSpan? timeout = null) =>
        Expect<T>(await InTurn(target.Ask<object>(request, timeout ?? settings.Request.Timeout)));

    /// <returns>The default value after a transient failure.</returns>
    public static async Task<T?> OrDefaultAsync<T>(Task<T> task)
    {
        try
        {
            return await task;
        }
        catch (Exception e) when (IsTransient(e))
        {
            return default;
        }
    }

    /// <summary>The marks that go with the links in a heartbeat. Unchanged links are sent empty, and need none.</summary>
    public SiteState LineagesOf(LinkState sent) => sent.IsEmpty ? SiteState.Empty : View.State.Site.Only(MarkKind.Lineage);

    /// <summary>Merges links into the cluster's. The view has them when the task completes.</summary>
    public Task AdoptAsync(LinkState links) => AdoptAsync(View.State.With(links));

    public Task AdoptAsync(ImmutableArray<(string Bucket, FeedSetting Feed)> feeds) =>
        AskAsync<ChangeState>(Gossiper, new ChangeState(state => FeedRules.Adopt(state, feeds)));

    /// <summary>Merges the links, marks and tagged entries of a state into the cluster's.</summary>
    public async Task AdoptAsync(ClusterState state)
    {
        if (!Includes(Links, View.State.Site, state) || View.State.With(state.Entries).Entries != View.State.Entries)
            await AskAsync<ChangeState>(Gossiper, new ChangeState(own => own.With(state.Links).With(state.Site).With(state.Entries)));
    }

    /// <summary>Hurries the gossip of links and marks to the healthy members, for at most one request timeout.</summary>
    public Task SpreadAsync()
    {
        var (state, deadline, pause) = (View.State, Now + settings.Request.Timeout, settings.Links.Interval / 10);
        var request = new SiteReportRequest();
        NodeId[]? unaware = null;
        return new UntilAllKnow(pause, pause, PauseAsync).RunAsync(PollAsync, _ => Now >= deadline, member => GossipWith([member]));

        // Nobody is asked before the first round of gossip.
        async Task<NodeId[]> PollAsync() => unaware = unaware is null ? Members
            : [.. (await ReportsAsync(unaware, request)).Where(r => !Includes(r.Of.State, r.Of.Site, state)).Select(r => r.Of.Node)];
    }

    /// <summary>Starts a round of gossip with each of these members that is healthy.</summary>
    public void GossipWith(IEnumerable<NodeId> members)
    {
        foreach (var member in members.Where(member => member != View.Self && View.IsHealthy(member)))
            Gossiper.Tell(new Introduce(AddressOf(member)));
    }

    /// <summary>Asks those of the members that are healthy. A transient failure counts as no response.</summary>
    public Task<MemberResponses<T>> AskHealthyAsync<T>(IEnumerable<NodeId> members, Func<NodeId, Task<T>> ask)
        where T : class =>
            AskMembers.AllAsync(members.Where(View.IsHealthy), isDown: _ => false, member => OrDefaultAsync(ask(member)));

    /// <returns>The reports of the members that have responded.</returns>
    public async Task<List<(LinkReport Of, ClockShift Shift)>> ReportsAsync(IEnumerable<NodeId> members, IWireMessage request)
    {
        var reports = await AskHealthyAsync(members, async member =>
        {
            var sentAt = Now;
            var response = await AskAsync<IWireMessage>(LinksOf(member), request);
            var report = (response as SiteReport)?.Report ?? (response as ProofsReport)?.Report ?? Expect<LinkReport>(response);
            return report.Node == member ? Tuple.Create(report, ClockShift.Of(sentAt, report.Now, Now))
                : throw new LinkException($"{report.Node} has the address of {member}");
        });
        return [.. reports.Received.Select(report => report.ToValueTuple())];
    }

    /// <returns>Empty: the replica has not responded.</returns>
    public async Task<WriteOutcome[]> WriteAsync(NodeId replica, WriteItem[] items) => await OrDefaultAsync(InTurn(
        LargeSets.WriteAsync(ActorOf(replica, NodePaths.Replica), items, settings.Limits.BatchBytes,
            settings.Request.Timeout))) ?? [];

    /// <summary>
    /// A value in flight is a copy that its tombstone must outlive. An unconfirmed one may arrive within the grace.
    /// </summary>
    /// <param name="send">Returns whether every send was confirmed.</param>
    public async Task PinnedAsync(StorageKey[] keys, Func<Task<bool>> send)
    {
        var isConfirmed = false;
        underWay.Pin(keys, 1);
        try
        {
            isConfirmed = await send();
        }
        finally
        {
            Run(UnpinAsync(isConfirmed ? TimeSpan.Zero : settings.Tombstones.Grace));
        }

        async Task UnpinAsync(TimeSpan after)
        {
            await PauseAsync(after);
            underWay.Pin(keys, -1);
        }
    }

    /// <summary>Refuses a comparison that this store cannot serve: peers on the LAN refill it, not the WAN.</summary>
    public void DemandComplete(int partition, StoreId store)
    {
        if (store != engine.Store || !Owners.IsOwner(View.Self, partition))
            throw new LinkException("the owners of a partition have changed");
        var (first, last) = View.Ring.Tokens(partition);
        if (!Completeness.Counts(engine.Gaps, first, last)) throw new LinkException($"node {View.Self} of {Name} is refilling");
    }

    public async Task<LinkHashes> HashesAsync(LinkTree request)
    {
        var store = engine.Store;
        var hashes = await AskAsync<TreeHashes>(ActorOf(View.Self, NodePaths.AntiEntropy), request);
        DemandComplete(request.Nodes.Partition, store);
        return new LinkHashes(store, hashes.Hashes);
    }

    /// <summary>Runs anti-entropy for a partition with each of some owners.</summary>
    public async Task ReconcileAsync(int partition, IEnumerable<NodeId> owners)
    {
        foreach (var owner in owners.Where(owner => owner != View.Self))
        {
            var outcome = await AskAsync<Reconciled>(
                ActorOf(View.Self, NodePaths.AntiEntropy), new Reconcile(owner, partition) { IsTwoWay = true, MayStream = true },
                settings.Transfers.CompareTimeout);
            if (outcome.Result != Comparison.Equal) throw new LinkException($"in {Name}, {outcome.Reason}");
        }
    }

    private static bool Includes(LinkState links, SiteState site, ClusterState state) =>
        links.Merge(state.Links).Hash == links.Hash && site.Merge(state.Site).Hash == site.Hash;

    private NodeAddress AddressOf(NodeId member) =>
        View.AddressOf(member) ?? throw new LinkException($"node {member} of {Name} was never seen");
}
