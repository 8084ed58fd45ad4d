using System.Text;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>A cluster whose default bucket has a feed, and a consumer that a test drives step by step.</summary>
internal sealed class FeedStage
{
    public const string Bucket = StorageKey.DefaultBucket;
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly RestartedClient _writer, _consumer;

    private FeedStage(SimCluster cluster)
    {
        (Cluster, _writer, Admin) = (cluster, new(cluster, "writer", resendsPuts: false), cluster.Admin("admin"));
        _consumer = new(cluster, "consumer", resendsPuts: false);
        Wait(5);
    }

    public SimCluster Cluster { get; }

    public DynamoClient Client => _writer.Current;

    public DynamoClient Consumer => _consumer.Current;

    public DynamoAdmin Admin { get; }

    public SimNode[] Nodes => [.. Cluster.Members];

    public NodeAddress Contact => Cluster.Members.First(node => node.Process.IsAlive).Address;

    public string Cursor { get; set; } = DynamoWatch.Beginning;

    public RequestSettings? Settings { get; set; }

    /// <summary>The consumer's copy: the sorted values of each key, joined by commas.</summary>
    public SortedDictionary<string, string> Copy { get; } = new(StringComparer.Ordinal);

    /// <param name="retention">In seconds; 0: the test turns the feed on.</param>
    public static void Run(
        Action<FeedStage> test, int nodes = 3, int spares = 0, double retention = 3600, string settings = "") =>
        OwnThread.Run(() =>
        {
            var options =
                new SimOptions(nodes, spares, Overrides: settings) { MoveRate = "16MiB", Grace = TimeSpan.FromSeconds(4) };
            using var cluster = new SimCluster(new SimWorld(1), options);
            var stage = new FeedStage(cluster);
            if (retention > 0) stage.SetFeed(retention);
            test(stage);
        });

    public static string[] Keys(int count, string stem = "k") =>
        [.. Enumerable.Range(0, count).Select(i => $"{stem}{i:00000}")];

    public static string TextOf(GetResult result) =>
        string.Join(',', result.Values.Select(value => Encoding.UTF8.GetString(value.Span)).Order(StringComparer.Ordinal));

    public static VersionSet Value(string text, ulong store) => VersionSet.Of(
        new Write(CausalContext.Empty, Encoding.UTF8.GetBytes(text), false, 0, 0), new(new(new StoreId(store), 1), 1));

    /// <summary>Writes to one replica alone.</summary>
    public void Store(SimNode node, string key, VersionSet set) =>
        Cluster.Finish(node.Engine!.WriteAsync([new MergeIn(new(StorageKey.Of(key)), set, ConflictMode.Siblings)]));

    public void Wipe(params SimNode[] nodes)
    {
        Cluster.StartEmpty(nodes);
        Cluster.InitSoon();
    }

    public void SetFeed(double? seconds) =>
        Cluster.Finish(
            Admin.SetFeedAsync(Contact, Bucket, seconds is { } given ? TimeSpan.FromSeconds(given) : null, Timeout));

    public void Wait(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

    public void Await(Func<bool> condition) => Assert.True(Cluster.World.RunUntil(condition, Limit));

    public void Put(IEnumerable<string> keys, string value = "v")
    {
        foreach (var some in keys.Chunk(25))
            Cluster.Finish(Task.WhenAll([.. some.Select(key => Client.OverwriteAsync(key, Encoding.UTF8.GetBytes(value)))]));
        // The third replica commits after the acknowledgement.
        Wait(0.1);
    }

    public void Remove(string key) => Assert.True(Cluster.Run(Client.RemoveAsync(key), Limit));

    public SimNode[] PrimariesOf(string key) => Cluster.PrimariesOf(StorageKey.Of(key));

    public int CopiesOf(string key) =>
        Nodes.Count(node => !node.Engine!.Read(new RecordKey(StorageKey.Of(key))).Versions.IsEmpty);

    /// <summary>Resumes from the cursor, with no memory of earlier events, until the consumer is caught up.</summary>
    /// <returns>The key of each event.</returns>
    public List<string> CatchUp(string prefix = "")
    {
        var events = new List<string>();
        var watch = new DynamoWatch(Bucket) { From = Cursor, Prefix = Encoding.UTF8.GetBytes(prefix), UntilCaughtUp = true };
        Cluster.Finish(FollowAsync(watch, page => events.AddRange(page.Changes.Select(change => $"{change.Key}"))));
        return events;
    }

    public async Task FollowAsync(DynamoWatch watch, Action<FeedPage> applied, CancellationToken stop = default)
    {
        await foreach (var page in Consumer.WatchAsync(watch, Settings, stop))
        {
            foreach (var change in page.Changes)
            {
                if (change.IsGone) Copy.Remove($"{change.Key}");
                else Copy[$"{change.Key}"] = TextOf(change.Result);
            }
            Cursor = page.Cursor;
            applied(page);
        }
    }

    /// <summary>Stages the changes, commits them, and waits until the ring is settled and the old nodes are gone.</summary>
    public void ChangeRing(params (SimNode? Old, SimNode New)[] changes)
    {
        foreach (var change in changes) Cluster.Start(change.New);
        Wait(5);
        foreach (var (old, added) in changes)
        {
            Cluster.Finish(old is null ? Admin.StageAsync(Contact, added.Id, ChangeKind.Join, null, Timeout)
                : Admin.ReplaceAsync(Contact, old.Id, added.Id, Timeout));
        }
        Commit();
        Await(() => changes.All(change => change.Old is not { IsGone: false }));
    }

    /// <summary>Commits the staged changes, and waits until the ring is settled.</summary>
    public void Commit()
    {
        Cluster.Finish(Admin.SubmitAsync(Contact, Cluster.Run(Admin.PlanAsync(Contact, Timeout), Limit), Timeout));
        Wait(2);
        for (var left = Limit.TotalSeconds; !Cluster.State.Ring.IsSettled; Wait(1)) Assert.True(left-- > 0);
    }
}
