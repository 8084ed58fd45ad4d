using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Access;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Indexes;
using Dynamo.Core.Measurement;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Coordinator;

/// <summary>The parts of a node that its coordinators share. All are thread-safe.</summary>
internal sealed record NodeServices(
    DynamoSettings Settings, IActorRef Replica, IActorRef Hints, BackgroundPace Pace, PeerTraffic Traffic,
    RequestMeter Meter)
{
    /// <summary>False: no item waits for others to share its message, so requests end although time stands still.</summary>
    internal bool Lingers { get; init; } = true;

    internal NodeAdmission Admission { get; } = new(Settings);

    internal CoordinatorRouting Routing { get; } =
        new(Settings.Request.Coordinators, NodeSizing.Of(Settings).PutCoordinators, Settings.Limits.InFlight);

    internal ClientAccounts Clients { get; } = new();

    internal LastWrites LastWrites { get; } = new();

    internal Func<StoreGaps> Gaps { get; init; } = () => StoreGaps.None;

    /// <inheritdoc cref="IStorageEngine.HasSlowReads"/>
    internal Func<bool> HasSlowReads { get; init; } = () => false;

    /// <summary>Runs a commit that changes no record.</summary>
    internal Func<StorageKey, Task<ImmutableArray<Applied>>> ProbeCommit { get; init; } =
        _ => Task.FromResult(ImmutableArray<Applied>.Empty);

    /// <summary>The store had gaps when the node started, as all stores of a new cluster have.</summary>
    internal bool WasIncomplete { get; init; }
}

/// <summary>The state of one coordinator that its requests use. Only the coordinator's turns may touch it.</summary>
internal sealed class RequestContext : IDisposable
{
    private readonly TopSketch _top;
    private readonly byte[] _entriesStart;

    public RequestContext(NodeServices node, IActorContext actor)
    {
        (Node, Parent, System, Log) = (node, actor.Parent, actor.System, actor.GetLogger());
        View = new ClusterView(Settings.Node.Id, ClusterState.Empty, []);
        Clock = new ExpiryClock(System.Scheduler);
        _top = AccessControl.Of(System).Top;
        _entriesStart = StorageKey.EncodedStart(IndexBucket.Of(Settings.Cluster.Name), []);
        Tokens = new ContextToken(Settings.Cluster.Secret.AsSpan());
        Asks = new PendingAsks(actor.Self);
        Stores = new StoreTimes(node, System.Scheduler, Asks);
        Replicas = new Replicas(node, System, Asks, Stores, View);
        Pages = new PageAsks(this);
        Listings = new PageAsks(this);
        QueuedPuts = new QueuedPuts(this);
        Memory = new ClientMemory(InFlightBudget.Of(System), node.Clients, Settings.Limits.InFlight);
        Replies = new Replies(Settings, Memory);
        Admission = new RequestAdmission(this);
        var frameBytes = System.Settings.Config.GetByteSize(AgreedSettings.FrameSize, null) ?? 0;
        MaxSiblingBytes = (int)frameBytes - DynamoSettings.MessageOverhead;
        BeginTurn();
    }

    public NodeServices Node { get; }
    public DynamoSettings Settings => Node.Settings;
    public IActorRef Parent { get; }
    public ActorSystem System { get; }
    public ILoggingAdapter Log { get; }
    public ClusterView View { get; set; }
    public ExpiryClock Clock { get; }
    public ContextToken Tokens { get; }
    public RequestAdmission Admission { get; }
    public IndexedSet<QuorumRequest> Quorums { get; } = new();
    public PendingAsks Asks { get; }
    public StoreTimes Stores { get; }
    public Replicas Replicas { get; }
    public PageAsks Pages { get; }

    /// <inheritdoc cref="Storage.BegunPages.IsOfListings"/>
    public PageAsks Listings { get; }

    public QueuedPuts QueuedPuts { get; }
    public ClientMemory Memory { get; }
    public Replies Replies { get; }
    public LastWrites LastWrites => Node.LastWrites;
    public SpareReads Spares { get; } = new();

    /// <summary>The gets that began with spares, oldest first.</summary>
    public Queue<QuorumGet> GetsWithSpares { get; } = [];

    /// <summary>The pages of gets that wait for their witnesses, and have not asked their spares.</summary>
    public List<GetPage> PagesWithSpares { get; } = [];

    /// <summary>The largest value that fits a frame.</summary>
    public int MaxSiblingBytes { get; }

    /// <summary>The monotonic clock at the start of the turn.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The request being processed, which is blamed if the actor fails.</summary>
    public QuorumRequest? Current { get; set; }

    /// <summary>Counts a request for 'dynamo admin top', unless it concerns index entries.</summary>
    /// <inheritdoc cref="TopSketch.AddRequest"/>
    public void AddToTop(StorageKey key, long bytes, long recordBytes, int siblings)
    {
        if (!key.Encoded.AsSpan().StartsWith(_entriesStart)) _top.AddRequest(key, bytes, recordBytes, siblings, Now);
    }

    public void BeginTurn() => (Now, Current) = (System.Scheduler.MonotonicClock, null);

    public BucketOptions OptionsOf(string bucket) => View.State.OptionsOf(bucket, Settings.Bucket);

    /// <summary>Writes the rows of a page that just enough replicas for the quorum confirm.</summary>
    public RowWriter RowWriterOf(QuorumRules rules) => new(Tokens, Clock.NowMs, rules.NodesPerRead)
    {
        AreUpdatesSettled = rules.NodesPerRead >= UnsettledUpdates.Settling(rules),
    };

    /// <summary>Replies with the result of a listing, query or relay. The call counts as in flight until then.</summary>
    /// <param name="replyOf">Runs in the coordinator's turn.</param>
    /// <param name="mayDefer">A failure may be retried: see <see cref="RequestAdmission.TryDefer"/>.</param>
    public void Delegate<T>(ClientCall call, Task<T> work, Func<T?, ClientReply> replyOf, bool mayDefer) =>
        Delegate(call, work, result =>
        {
            var isDeferred = mayDefer && result is RequestFailed && Admission.TryDefer(call);
            if (!isDeferred) Replies.Add(call, replyOf(result));
        });

    /// <summary>Counts the call as in flight until the work ends, and fails the call if the work throws.</summary>
    /// <param name="onResult">Runs in the coordinator's turn.</param>
    public void Delegate<T>(ClientCall call, Task<T> work, Action<T?> onResult)
    {
        Admission.BeginDelegation(call);
        Asks.Await(call, work, (result, failure) =>
        {
            Admission.EndDelegation(call);
            if (failure is null) onResult(result);
            else Replies.AddFailure(call, failure);
        });
    }

    public void Dispose()
    {
        Memory.Dispose();
        Admission.ReleaseAll();
    }
}
