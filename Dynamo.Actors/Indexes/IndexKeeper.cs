using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Runs this node's share of the declared indexes (docs/decisions/indexes.md). Their followers are ordinary clients of the
/// cluster. In a cluster without such an index, this actor has no client and no timer.
/// </summary>
internal sealed class IndexKeeper(DynamoSettings settings, NodeAddress address, BackgroundPace pace) : UntypedActor
{
    // Of dynamo.memory, for all followers of the node together.
    private const int MemoryDivisor = 32;

    private readonly IndexGauges _gauges = new();
    private readonly List<KeptIndex> _kept = [];
    private DynamoClient? _client;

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
            case Status.Failure failed:
                throw new InvalidOperationException("the follower of an index has failed", failed.Cause);
            default: Unhandled(message); break;
        }
    }

    private void Assign(ClusterView view)
    {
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
        foreach (var index in _kept) index.Assign(ranks[index.Generation], memory);
        foreach (var generation in ranks.Keys.Except(_kept.Select(index => index.Generation)).ToArray())
        {
            _kept.Add(new KeptIndex(_client ??= Connect(), generation, pace, Context.GetLogger()));
            _kept[^1].Assign(ranks[generation], memory);
            _kept[^1].RunAsync().PipeTo(Self);
        }
        _gauges.Followed = [.. _kept.Where(index => index.Generation.Declaration is not null)];
    }

    // With a fixed seed, the time keeps a restarted node from repeating its write ids.
    private DynamoClient Connect() => DynamoClient.In(
        Context.System,
        new DynamoClientOptions { Contacts = [address], Timeout = settings.Request.Timeout, NeverBlocks = true },
        settings.RandomSeed == 0
            ? Random.Shared : new Random(settings.RandomSeed ^ (int)Context.System.Scheduler.Now.UtcTicks));
}
