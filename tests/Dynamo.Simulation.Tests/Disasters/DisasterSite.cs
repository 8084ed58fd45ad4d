using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>The cluster of a <see cref="DisasterRun"/>, with its application and the oracle's view of its disks.</summary>
internal sealed class DisasterSite(SimCluster cluster)
{
    /// <summary>A bucket with N = 1.</summary>
    public const string Single = "single";

    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly RestartedClient _client = new(cluster, "app", resendsPuts: false);
    private readonly Random _random = cluster.Stream("application");
    private readonly List<(LedgerKey Entry, DynamoContext Context)> _undeleted = [];
    private int _puts;

    public SimCluster Cluster => cluster;

    public DisasterLedger Ledger { get; } = new(cluster.World.Tally);

    public static SimOptions OptionsOf(int nodes, bool hasSingle, StorageMutation mutation = default)
    {
        var shape = new Shape(nodes, Spares: 2, Partitions: 8, BucketOptions.Default);
        var single = BucketOptions.Default with { Quorum = new QuorumRules(1, 1, 1) };
        return new(Mutation: mutation, Overrides: "dynamo { request.timeout = 2s, transfers.drop-delay = 4s }\n")
        {
            Shape = hasSingle ? shape with { Buckets = shape.Buckets.Add(Single, single) } : shape,
            Grace = TimeSpan.FromSeconds(4),
            MoveRate = "16MiB",
        };
    }

    public static DisasterSite Open(SimCluster cluster)
    {
        cluster.World.RunFor(TimeSpan.FromSeconds(3));
        cluster.MakeBuckets();
        return new(cluster);
    }

    /// <summary>Puts and deletes keys. The deletes keep the roll calls going.</summary>
    public void Work(int seconds)
    {
        List<Task> requests = [];
        for (var i = 0; i < 2 * seconds; i++, Wait(0.5))
        {
            requests.Add(PutAsync());
            if (i % 2 == 1 && _undeleted.Count > 0) requests.Add(DeleteAsync());
        }
        cluster.Finish(Task.WhenAll(requests));
    }

    public void DeleteAll()
    {
        while (_undeleted.Count > 0) cluster.Finish(DeleteAsync());
    }

    public void Wait(double seconds) => cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

    public void AllowRevivals(Func<LedgerKey, bool>? of = null)
    {
        foreach (var entry in Ledger.Keys.Where(
            entry => entry.IsDeleteAcknowledged is not null && of?.Invoke(entry) != false))
            entry.MayRevive = true;
    }

    /// <summary>Waits like an operator, until no refill or hint is left and the replicas are equal.</summary>
    /// <param name="whenStuck">Runs each time that the operator loses patience.</param>
    public void Settle(Action? whenStuck = null)
    {
        var (stuckAt, end) = (cluster.World.Now + Patience, cluster.World.Now + Limit);
        for (var calm = 0; calm < 4 && cluster.World.Now < end; Wait(1))
        {
            calm = Obstacles().Any() ? 0 : calm + 1;
            if (calm > 0 || cluster.World.Now < stuckAt) continue;
            whenStuck?.Invoke();
            stuckAt = cluster.World.Now + Patience;
        }
        Ledger.Demand(Rule.Convergence, !Obstacles().Any(), string.Join("; ", Obstacles().Take(3)));
    }

    public Sighting[] Look() =>
    [
        .. Ledger.Keys.Chunk(32).SelectMany(some => cluster.Run(Task.WhenAll(some.Select(LookAsync)), Limit)),
    ];

    /// <summary>A get from two primaries succeeds, and finds no value.</summary>
    public bool IsAbsentAtPrimaries(Key key)
    {
        var read = _client.Current.GetAsync(new DynamoKey(key.Name, key.Bucket), new RequestSettings(PR: 2));
        return cluster.Run(DynamoResult.OfAsync(read), Limit) is { IsDone: true, Value.IsFound: false };
    }

    /// <summary>The value is a record or hint of some node, and not only set aside.</summary>
    public bool IsServed(Key key) => cluster.Members.Any(node => Serves(node, key));

    /// <summary>The node has the value as a record or hint.</summary>
    public bool Serves(SimNode node, Key key) => RecordsOf(key).Any(record => Has(node, record));

    /// <summary>The node has the tombstone of a deleted key, or is a primary that has reaped it.</summary>
    public bool HoldsDelete(SimNode node, Key key) =>
        RecordsOf(key).Any(record => node.Engine!.Read(record).Versions is { IsEmpty: false, IsDeleted: true })
        || (!Serves(node, key) && !node.State.Ring.To.IsNone && cluster.PrimariesOf(key.Stored, node.State).Contains(node));

    public static bool HasSetAside(SimNode node, Key key) => Has(node, new RecordKey(key.Stored, RecordKey.SetAside));

    private static bool Has(SimNode node, RecordKey key) =>
        node.Engine!.Read(key).Versions is { IsEmpty: false, IsDeleted: false };

    private IEnumerable<RecordKey> RecordsOf(Key key) =>
        cluster.Nodes.Select(owner => new RecordKey(key.Stored, owner.Id)).Prepend(new RecordKey(key.Stored));

    private async Task<Sighting> LookAsync(LedgerKey entry)
    {
        var read = await _client.Current.GetAsync(new DynamoKey(entry.Key.Name, entry.Key.Bucket));
        var holders = cluster.Members.Where(node => Serves(node, entry.Key) || HasSetAside(node, entry.Key));
        var setAside = new RecordKey(entry.Key.Stored, RecordKey.SetAside);
        return new(entry, read.IsFound, [.. holders.Select(node => node.Id.Name)])
        {
            IsDeleteSetAside = cluster.Members.Any(node => node.Engine!.Read(setAside).Versions is { IsEmpty: false, IsDeleted: true }),
        };
    }

    private IEnumerable<string> Obstacles()
    {
        var state = cluster.State;
        foreach (var node in cluster.Members)
        {
            node.NoteFailure();
            if (node.Failure is { } failure) yield return failure;
            if (!node.Engine!.Gaps.IsEmpty || node.Engine.Figures.Hints > 0) yield return $"{node.Id} has gaps or hints";
            if (!node.State.Ring.Equals(state.Ring) || node.IsChangingN) yield return $"{node.Id} is still moving data";
        }
        if (cluster.Members.Select(node => node.ClusterId).Distinct().ToArray() is not [not null]) yield return "the nodes are not in one cluster";
        foreach (var key in Ledger.Keys.Select(entry => entry.Key).Where(key => !state.Ring.To.IsNone && IsServed(key)))
        {
            if (!cluster.PrimariesOf(key.Stored, state).All(node => Has(node, new RecordKey(key.Stored))))
                yield return $"the replicas of {key} differ";
        }
    }

    private async Task PutAsync()
    {
        var key = new Key(_random.Next(4) == 0 && !cluster.Shape.Buckets.IsEmpty ? Single : "default", $"k{++_puts}");
        var put = await DynamoResult.OfAsync(
            _client.Current.PutAsync(new DynamoKey(key.Name, key.Bucket), new byte[1], DynamoContext.None));
        if (!put.IsDone) return;
        cluster.World.Note($"acknowledged {key}");
        Ledger.Keys.Add(new(key));
        _undeleted.Add((Ledger.Keys[^1], put.Value.Context));
    }

    private async Task DeleteAsync()
    {
        var at = _random.Next(_undeleted.Count);
        var (entry, context) = _undeleted[at];
        _undeleted.RemoveAt(at);
        entry.IsDeleteAcknowledged = false;
        var delete =
            await DynamoResult.OfAsync(_client.Current.DeleteAsync(new DynamoKey(entry.Key.Name, entry.Key.Bucket), context));
        entry.IsDeleteAcknowledged = delete.IsDone;
        cluster.World.Note($"deleted {entry.Key}: {delete.IsDone}");
    }
}
