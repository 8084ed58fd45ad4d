using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Runs this node's share of the declared indexes (docs/decisions/feeds-and-indexes.md). Their followers are ordinary clients of the
/// cluster. For indexes of both kinds, it also closes the fences of dead restores and deletes the entries of the cluster's
/// former names. Without any of this work, the actor has no client and no timer.
/// </summary>
internal sealed class IndexKeeper(DynamoSettings settings, NodeAddress address, BackgroundPace pace)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);

    private readonly IndexGauges _gauges = new();
    private readonly List<KeptIndex> _kept = [];
    private readonly Dictionary<(string Bucket, SliceSet Slices), SharedFeed> _feeds = [];
    private readonly PeerReports _peers = new();
    private readonly FenceWatch _fences = new(settings.Cluster.Name);
    private readonly HashSet<NodeId> _asked = [];
    private DynamoClient? _client;
    private FormerEntries? _former;
    private ClusterView? _view;
    private ulong _offeredHash;

    private enum Signal { Review }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<KeptIndex> Declared => _kept.Where(index => index.IsDeclared);

    public static Props Props(DynamoSettings settings, NodeAddress address, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new IndexKeeper(settings, address, pace));

    protected override void PostStop()
    {
        foreach (var index in _kept) index.Stop();
        _former?.Stop();
        _client?.Close();
        _gauges.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed:
                Assign(changed.View);
                AssignFormerEntries(changed.View);
                OfferDirectory(changed);
                _fences.Use(changed.View.State, Context.System.Scheduler.Now.ToUnixTimeMilliseconds(), Timers);
                break;
            case FenceLapsed lapsed:
                Context.Parent.Tell(new ChangeState(state => BucketFill.CloseRestore(state, lapsed.Fence)));
                break;
            case FollowersRequest: Sender.Tell(new FollowersReport([.. _gauges.Reports])); break;
            case SlicesRequest asked:
                Sender.Tell(new SlicesReport(
                    [.. Declared.Where(index => asked.Buckets.Contains(index.Generation.Bucket)).Select(index => index.OwnReport())]));
                break;
            case SlicesCatchUp asked: CatchUpAsync(asked).PipeTo(Sender); break;
            case Signal.Review: Review(); break;
            case Heard heard:
                _asked.Remove(heard.Peer);
                if (heard.Response is not null) _peers.Add(heard.Peer, heard.Response, _client!.Now);
                if (_asked.Count == 0) UseReports();
                break;
            case ChangeState: break;
            case Status.Failure failed:
                throw new InvalidOperationException("the follower of an index has failed", failed.Cause);
            default: Unhandled(message); break;
        }
    }

    private void Assign(ClusterView view)
    {
        _view = view;
        var owners = new Dictionary<string, SliceOwners>();
        var duties = IndexGeneration.AllIn(view.State)
            .Where(index => !view.IsInDoubt && view.State.Links.Holds(settings.Cluster.Name, index.Bucket))
            .Select(index => (index, Duties: IndexDuties.Of(view, index, OwnersOf))).Where(own => !own.Duties.IsNone)
            .ToDictionary();
        foreach (var index in _kept.FindAll(index => !duties.ContainsKey(index.Generation)))
        {
            index.Stop();
            _kept.Remove(index);
        }
        var added = duties.Keys.Except(_kept.Select(index => index.Generation)).Select(index => Keep(index, duties[index])).ToArray();
        _kept.AddRange(added);
        var memory = settings.Storage.Memory.IndexBytes / Math.Max(1, Declared.Count());
        foreach (var index in _kept) index.Assign(duties[index.Generation], memory);
        UseReports();
        foreach (var index in added) index.RunAsync().PipeTo(Self);
        _gauges.Followed = [.. Declared.Where(index => index.Duties.IsKeeper)];
        if (added.Length > 0) Timers.StartSingleTimer(Signal.Review, Signal.Review, KeptIndex.BuildInterval / 2);

        SliceOwners OwnersOf(string bucket) => owners.GetValueOrDefault(bucket) ?? (owners[bucket] = SliceOwners.Of(view, bucket));
    }

    // The first node that seems up does the work. Views need not agree, since a second node only repeats deletes.
    private void AssignFormerEntries(ClusterView view)
    {
        var buckets = FormerNames.DeadBuckets(view.State, settings.Cluster.Name);
        if (buckets.Length > 0 && !IsFirstNode(view)) buckets = [];
        if (buckets.SequenceEqual(_former?.Buckets ?? [])) return;
        _former?.Stop();
        _former = null;
        if (buckets.Length == 0) return;
        _former = new(_client ??= Connect(), buckets, pace, Context.GetLogger());
        KeptIndex.UntilStoppedAsync(_former.RunAsync()).PipeTo(Self);
    }

    private static bool IsFirstNode(ClusterView view) =>
        !view.IsInDoubt && view.State.RingMembers.Where(view.IsHealthy).Order().FirstOrDefault() == view.Self;

    // Lookups wait until the followers have noticed the end of a restore, and an idle client refreshes only every few seconds.
    private void OfferDirectory(ViewChanged changed)
    {
        if (_client is null || changed.View.IsInDoubt || changed.StateHash == _offeredHash) return;
        _offeredHash = changed.StateHash;
        _client.Offer(Directories.Of(settings, changed.View, changed.StateHash));
    }

    private KeptIndex Keep(IndexGeneration index, IndexDuties duties)
    {
        var client = _client ??= Connect();
        var (self, parent, name) = (Self, Context.Parent, index.BuiltRegister(settings.Cluster.Name));
        return new(client, index, duties, pace, Context.GetLogger(), FeedOf, SetBuilt);

        SharedFeed FeedOf(SliceSet slices) =>
            _feeds.GetValueOrDefault((index.Bucket, slices)) ?? (_feeds[(index.Bucket, slices)] = new(client));

        void SetBuilt(Register known, string value)
        {
            var next = new NamedRegister(index.Bucket, name, known.Next(value, client.WallMs));
            parent.Tell(
                new ChangeState(state => state.BucketTable[index.Bucket].Registers[name] == known ? state.With(next) : state), self);
        }
    }

    private void UseReports()
    {
        foreach (var index in Declared) index.Use(_peers).PipeTo(Self);
        var used = Declared.Select(index => (index.Generation.Bucket, index.Slices.Slices));
        foreach (var unused in _feeds.Keys.Except(used).ToArray()) _feeds.Remove(unused);
    }

    private void Review()
    {
        if (!Declared.Any()) return;
        UseReports();
        foreach (var indexes in Declared.SelectMany(index => index.Duties.Peers, (index, peer) => (index, peer)).GroupBy(of => of.peer))
        {
            var peer = indexes.Key;
            if (!_asked.Add(peer)) continue;
            var request = new SlicesRequest([.. indexes.Select(of => of.index.Generation.Bucket).Distinct()]);
            NodePaths.Of(Context.System, peer, _view!.AddressOf(peer)!.Value, NodePaths.Indexes).Ask<SlicesReport>(request, 2 * ReviewInterval)
                .PipeTo(Self, success: response => new Heard(peer, response), failure: _ => new Heard(peer, null));
        }
        Timers.StartSingleTimer(
            Signal.Review, Signal.Review, Declared.Any(index => index.AwaitsBuild) ? KeptIndex.BuildInterval : ReviewInterval);
    }

    private async Task<SlicesCaughtUp> CatchUpAsync(SlicesCatchUp asked)
    {
        var index = Declared.FirstOrDefault(
            of => (of.Generation.Bucket, of.Generation.Name, of.Generation.Label) == (asked.Bucket, asked.Name, asked.Label));
        return new(index is null ? default : await index.Slices.CatchUpAsync());
    }

    // With a fixed seed, the time keeps a restarted node from repeating its write ids.
    private DynamoClient Connect() => DynamoClient.In(
        Context.System,
        new DynamoClientOptions { Contacts = [address], Timeout = settings.Request.Timeout, IsNodeOwned = true },
        settings.RandomSeed == 0
            ? Random.Shared : new Random(settings.RandomSeed ^ (int)Context.System.Scheduler.Now.UtcTicks));

    /// <param name="Response">Null: none has come in time.</param>
    private sealed record Heard(NodeId Peer, SlicesReport? Response);
}
