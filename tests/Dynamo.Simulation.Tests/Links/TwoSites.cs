using Dynamo.Actors.Links;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>Two clusters of three nodes, 40 ms apart and not linked yet, for scripted tests.</summary>
internal sealed class TwoSites
{
    public const int ValueBytes = 4000;

    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private TwoSites(string both, string west)
    {
        (East, West) = (new Side(World, "east", both), new Side(World, "west", both + west));
        Wait(5);
    }

    public SimWorld World { get; } = new(1);

    public SimWan Wan => World.Network.Wan;

    public Side East { get; }

    public Side West { get; }

    public static void Run(Action<TwoSites> test, string both = "", string west = "") => OwnThread.Run(() =>
    {
        var sites = new TwoSites(both + "\n", west + "\n");
        using (sites.East.Cluster) test(sites);
        return 0;
    });

    public void Wait(double seconds) => World.RunFor(TimeSpan.FromSeconds(seconds));

    public void Finish(Task task) => East.Cluster.Finish(task);

    public void StartLink() =>
        Assert.Equal("west", East.Cluster.Run(East.Admin.LinkAsync(East.Contact, West.Contact, Limit), Limit));

    public void Link()
    {
        StartLink();
        Sync();
    }

    public void Sync() => Finish(East.Admin.SyncAsync(East.Contact, "west", Limit));

    public void Cut() => Wan.Cut("east", "west");

    internal sealed class Side
    {
        private readonly RestartedClient _client;

        public Side(SimWorld world, string name, string settings)
        {
            Cluster = new SimCluster(world, new SimOptions(Nodes: 3, Spares: 1, Partitions: 4)
            {
                Site = name,
                MoveRate = "100MiB",
                LastOverrides = settings,
            });
            (_client, Admin) = (new(Cluster, "c1", resendsPuts: false), Cluster.Admin("admin"));
        }

        public SimCluster Cluster { get; }

        public DynamoClient Client => _client.Current;

        public DynamoAdmin Admin { get; }

        public NodeAddress Contact => Cluster.Members.First(node => node.Process.IsAlive).Address;

        public DatacenterInfo Info => Cluster.Run(Admin.DatacenterAsync(Contact, Limit), Limit);

        /// <summary>Of all replicas, tombstones included.</summary>
        public long Records => Cluster.Members.Sum(node => node.Engine!.Figures.Keys);

        /// <summary>Overwrites a key with bytes that do not compress.</summary>
        public void Put(DynamoKey key, int bytes = ValueBytes)
        {
            var value = new byte[bytes];
            Cluster.World.Random.NextBytes(value);
            Cluster.Finish(Client.OverwriteAsync(key, value));
        }

        public void Fill(int keys)
        {
            for (var i = 0; i < keys; i++) Put($"k{i}");
        }

        public GetResult Get(DynamoKey key) => Cluster.Run(Client.GetAsync(key), Limit);

        public int Count(int keys) => Enumerable.Range(0, keys).Count(i => Get($"k{i}").IsFound);

        public void SetBucket(string bucket, BucketOptions options) =>
            Cluster.Finish(Admin.SetBucketAsync(Contact, bucket, options, Limit));

        public void Restart(bool isEmpty, params int[] nodes)
        {
            foreach (var node in nodes.Select(i => Cluster.Nodes[i]))
            {
                Cluster.Kill(node, losesTail: false);
                if (isEmpty) node.Disk.Wipe();
                Cluster.Start(node);
            }
            Cluster.InitSoon();
        }
    }
}
