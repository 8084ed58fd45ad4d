using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Runs this node's share of the declared indexes (docs/decisions/indexes.md). Their followers are ordinary clients of the
/// cluster. In a cluster without such an index, this actor has no client and no timer.
/// </summary>
internal sealed class IndexKeeper(DynamoSettings settings, NodeAddress address, BackgroundPace pace)
    : UntypedActor, IWithTimers
{
    // Of dynamo.memory, for all followers of the node together.
    private const int MemoryDivisor = 32;

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);

    private readonly IndexGauges _gauges = new();
    private readonly List<KeptIndex> _kept = [];
    private readonly Dictionary<string, SharedFeed> _feeds = [];
    private DynamoClient? _client;
    private ClusterView? _view;

    private enum Signal { Review, Silent }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DynamoSettings settings, NodeAddress address, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new IndexKeeper(settings, address, pace));

    protected override void PostStop()
    {
        foreach (var index in _kept) index.Stop();
        _client?.Close();
        _gauges.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: Assign(changed.View); break;
            case FollowersRequest: Sender.Tell(new FollowersReport([.. _gauges.Reports])); break;
            case Signal.Review: Review(); break;
            case Signal.Silent: break;
            case (NodeId first, FollowersReport report):
                foreach (var index in _kept.Where(index => index.First == first)) index.Heard(report);
                break;
            case Status.Failure failed:
                throw new InvalidOperationException("the follower of an index has failed", failed.Cause);
            default: Unhandled(message); break;
        }
    }

    private void Assign(ClusterView view)
    {
        _view = view;
        var ranks = IndexGeneration.AllIn(view.State)
            .Where(index => !view.IsInDoubt && view.State.Links.Holds(settings.Cluster.Name, index.Bucket))
            .Select(index => (index, Rank: Array.IndexOf(index.Followers(view), view.Self))).Where(own => own.Rank >= 0)
            .ToDictionary();
        foreach (var index in _kept.FindAll(index => !ranks.ContainsKey(index.Generation)))
        {
            index.Stop();
            _kept.Remove(index);
        }
        var memory = settings.Storage.MemoryBytes / MemoryDivisor
            / Math.Max(1, ranks.Keys.Count(index => index.Declaration is not null));
        foreach (var index in _kept) index.Assign(FirstOf(index.Generation), memory);
        foreach (var generation in ranks.Keys.Except(_kept.Select(index => index.Generation)).ToArray())
        {
            _client ??= Connect();
            _feeds.TryAdd(generation.Bucket, new(_client));
            _kept.Add(new KeptIndex(_client, generation, _feeds[generation.Bucket], pace, Context.GetLogger()));
            _kept[^1].Assign(FirstOf(generation), memory);
            _kept[^1].RunAsync().PipeTo(Self);
        }
        _gauges.Followed = [.. _kept.Where(index => index.Generation.Declaration is not null)];
        if (_gauges.Followed.Length == 0) Timers.CancelAll();
        else if (!Timers.IsTimerActive(Signal.Review)) Timers.StartPeriodicTimer(Signal.Review, Signal.Review, ReviewInterval);

        NodeId? FirstOf(IndexGeneration index) => ranks[index] == 0 ? null : index.Followers(view)[0];
    }

    private void Review()
    {
        foreach (var index in _kept) index.Review();
        foreach (var first in _gauges.Followed.Select(index => index.First).OfType<NodeId>().Distinct())
        {
            NodePaths.Of(Context.System, first, _view!.AddressOf(first)!.Value, NodePaths.Indexes)
                .Ask<FollowersReport>(FollowersRequest.Instance, settings.Request.Timeout)
                .PipeTo(Self, success: report => (first, report), failure: _ => Signal.Silent);
        }
    }

    // With a fixed seed, the time keeps a restarted node from repeating its write ids.
    private DynamoClient Connect() => DynamoClient.In(
        Context.System,
        new DynamoClientOptions { Contacts = [address], Timeout = settings.Request.Timeout, NeverBlocks = true },
        settings.RandomSeed == 0
            ? Random.Shared : new Random(settings.RandomSeed ^ (int)Context.System.Scheduler.Now.UtcTicks));
}
