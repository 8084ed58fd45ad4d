using System.Text;
using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>A cluster for scripted tests of one linearizable bucket.</summary>
internal sealed class LinearizableStage
{
    public const string Bucket = "names";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public LinearizableStage(SimCluster cluster)
    {
        Cluster = cluster;
        cluster.AwaitFounding();
        Admin = cluster.Admin("admin");
        Client = cluster.Client("client", resendsPuts: false);
    }

    public SimCluster Cluster { get; }

    public DynamoAdmin Admin { get; }

    public DynamoClient Client { get; }

    public NodeAddress Contact => Cluster.Members.First(node => node.Process is { IsAlive: true, IsPaused: false }).Address;

    public bool IsOn => Await(Admin.IsLinearizableAsync(Contact, Bucket, Timeout));

    public static void Run(Action<LinearizableStage> test, bool isOn = true, SimOptions? options = null) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), options ?? new(Nodes: 3, Partitions: 4));
        var stage = new LinearizableStage(cluster);
        if (isOn) stage.Switch(isOn: true);
        test(stage);
        return 0;
    });

    public static DynamoKey KeyOf(string name) => new(name, Bucket);

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public void Pass(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

    public T Await<T>(Task<T> task) => Cluster.Run(task, TimeSpan.FromMinutes(5));

    public TException Fails<TException>(Task task) where TException : Exception =>
        Assert.Throws<TException>(() => Cluster.Finish(task));

    public Task SwitchAsync(bool isOn, string bucket = Bucket) => Admin.SetLinearizableAsync(Contact, bucket, isOn, Timeout);

    public void Switch(bool isOn) => Cluster.Finish(SwitchAsync(isOn));

    public Task<PutResult> ClaimAsync(string name, string value, TimeSpan? ttl = null) =>
        Client.PutIfAbsentAsync(KeyOf(name), Bytes(value), new(Ttl: ttl));

    public PutResult Claim(string name, string value, TimeSpan? ttl = null) => Await(ClaimAsync(name, value, ttl));

    public GetResult Get(string name) => Await(Client.GetAsync(KeyOf(name)));

    /// <returns>The key's values, joined by commas.</returns>
    public string TextOf(string name, string bucket = Bucket) =>
        string.Join(
            ',', Await(Client.GetAsync(new(name, bucket))).Values.Select(value => Encoding.UTF8.GetString(value.Span)));

    public string[] List() => [.. Await(
        Client.ListAsync(Bucket).Select(key => Encoding.UTF8.GetString(key.Bytes.Span)).ToListAsync().AsTask()).Order()];

    public SimNode[] PrimariesOf(string name) => Cluster.PrimariesOf(KeyOf(name).ToStorageKey());

    public VersionSet[] RecordsOf(string name) =>
        [.. PrimariesOf(name).Select(node => node.Engine!.Read(new RecordKey(KeyOf(name).ToStorageKey())).Versions)];

    /// <summary>Leaves a proposal on a majority, as a coordinator does that crashes before its commit.</summary>
    public void Abandon(string name, string value)
    {
        var first = PrimariesOf(name)[0];
        var proposal = new TaskCompletionSource();
        Cluster.World.Arrived += OnArrived;
        // Within a longer timeout, another primary would finish the round.
        var put = Client.TryOverwriteAsync(KeyOf(name), Bytes(value), new(Timeout: TimeSpan.FromMilliseconds(500)));
        Cluster.Finish(proposal.Task);
        Cluster.World.Arrived -= OnArrived;
        Cluster.Kill(first, losesTail: false);
        Assert.True(Await(put).Error?.MayHaveTakenEffect);
        Cluster.Start(first);
        Assert.Contains(RecordsOf(name), record => record.HasProposal());

        void OnArrived(SimProcess at, object message)
        {
            if (message is StepBatch { Steps: [{ Step: RoundStep.Accept }] }) proposal.TrySetResult();
        }
    }

    public BackupReport BackUp(MemoryTarget target) =>
        Await(new ClusterBackup(Admin, Contact, target, Timeout, isPartial: false, null, default).RunAsync());

    public Task<RestoreReport> RestoreAsync(MemoryTarget target, BackupReport backup, RestoreOptions? options = null) =>
        new ClusterRestore(Admin, Contact, target, Timeout, merges: true, null, default)
            .RunAsync(backup.Name, options ?? new());
}
