using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>Three nodes and a spare, prepared for one of the commands that change the cluster state.</summary>
internal sealed class CommandStage
{
    private const string Bucket = "shop";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly Grant ReadGrant = new("token:shop", AccessRight.Read, Bucket);
    private readonly DynamoAdmin _admin;
    private readonly Command _command;
    private PlanReport? _plan;
    private SimCluster? _peer;

    private CommandStage(SimCluster cluster, Command command) => (Cluster, _admin, _command) = (cluster, cluster.Admin("admin"), command);

    public static IReadOnlyDictionary<string, Command> Commands { get; } = new Dictionary<string, Command>
    {
        ["bucket"] = new(
            s => s._admin.ChangeBucketAsync(s.Contact, Bucket, options => options with { WarnSiblings = 7 }, Timeout),
            state => state.BucketTable[Bucket].Entry?.Options.WarnSiblings == 7),
        ["bucket --feed"] = new(
            s => s._admin.SetFeedAsync(s.Contact, Bucket, TimeSpan.FromDays(30), Timeout),
            state => state.BucketTable[Bucket].Feed.RetentionMs == TimeSpan.FromDays(30).TotalMilliseconds),
        ["index"] = new(s => s.DeclareAsync(s._admin, s.Contact, "name"), HasIndex),
        ["drop-index"] = new(s => s._admin.DropIndexAsync(s.Contact, Bucket, "name", Timeout), state => !HasIndex(state))
        {
            Prepare = s => s.Cluster.Finish(s.DeclareAsync(s._admin, s.Contact, "name")),
        },
        ["grant"] = new(s => s._admin.GrantAsync(s.Contact, ReadGrant, Timeout), HasGrant),
        ["revoke"] = new(s => s._admin.RevokeAsync(s.Contact, ReadGrant, Timeout), state => !HasGrant(state))
        {
            Prepare = s => s.Cluster.Finish(s._admin.GrantAsync(s.Contact, ReadGrant, Timeout)),
        },
        ["grants --default"] = new(
            s => s._admin.SetDenyByDefaultAsync(s.Contact, false, Timeout), state => !GrantEntries.DeniesByDefault(state.Entries)),
        ["join"] = new(s => s._admin.StageAsync(s.Contact, s.Nodes[3].Id, ChangeKind.Join, null, Timeout), IsStaged),
        ["leave"] = new(s => s._admin.LeaveAsync(s.Contact, s.Nodes[2].Id, Timeout), IsStaged),
        ["replace"] = new(s => s._admin.ReplaceAsync(s.Contact, s.Nodes[2].Id, s.Nodes[3].Id, Timeout), IsStaged),
        ["force-remove"] = new(s => s._admin.ForceRemoveAsync(s.Contact, s.Nodes[2].Id, Timeout), IsStaged),
        ["split"] = new(s => s._admin.SplitAsync(s.Contact, Timeout), Splitting.IsStaged),
        ["clear"] = new(s => s._admin.ClearAsync(s.Contact, Timeout), state => !IsStaged(state)) { Prepare = s => s.PlanJoin() },
        ["clear of a waiting plan"] = new(s => s._admin.ClearAsync(s.Contact, Timeout), state => state.Ring.PlanId == ulong.MaxValue)
        {
            Prepare = s =>
            {
                s.PlanJoinWithoutOneNode();
                s.Cluster.Finish(s._admin.CommitWhenPossibleAsync(s.Contact, s._plan!, Timeout));
            },
        },
        ["commit"] = new(s => s._admin.CommitAsync(s.Contact, s._plan!, Timeout), state => state.Ring.Epoch == 2)
        {
            Prepare = s => s.PlanJoin(),
        },
        ["commit --when-possible"] = new(
            s => s._admin.CommitWhenPossibleAsync(s.Contact, s._plan!, Timeout), state => WaitingPlan.Of(state) is not null)
        {
            Prepare = s => s.PlanJoinWithoutOneNode(),
        },
        ["accept-losses"] = new(
            s => s._admin.AcceptLossesAsync(MemberInfo.Of(s.Nodes[0].State.Members[s.Nodes[0].Id]), Timeout),
            // A node that has crashed before it heard of the acceptance reports a new loss when it returns.
            state => state.Entries.All(EntryTag.PossibleLoss).Any(cause => !cause.Entry.IsOn))
        {
            Prepare = s => s.LoseTwoDisks(),
        },
        ["link"] = new(s => s.LinkAsync(), state => state.Links.HasPeers) { Prepare = s => s.StartPeer() },
        ["force-unlink"] = new(s => s._admin.ForceUnlinkAsync(s.Contact, "west", Timeout), state => !state.Links.IsLinked("west"))
        {
            Prepare = s =>
            {
                s.StartPeer();
                s.Cluster.Finish(s.LinkAsync());
            },
        },
    };

    public SimCluster Cluster { get; }

    public IReadOnlyList<SimNode> Nodes => Cluster.Nodes;

    private NodeAddress Contact => Nodes[0].Address;

    public static void Run(string command, Action<CommandStage> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3, Spares: 1, Partitions: 4) { Site = "east" });
        cluster.Start(cluster.Nodes[3]);
        cluster.AwaitFounding();
        var stage = new CommandStage(cluster, Commands[command]);
        stage._command.Prepare(stage);
        stage.Pass(2);
        Assert.False(stage.HasEffect());
        test(stage);
    });

    public Task StartCommand() => _command.Start(this);

    /// <summary>Whether the state of the first node shows the command's change.</summary>
    public bool HasEffect() => _command.IsIn(Cluster.Run(_admin.DirectoryAsync(Contact, Timeout), 2 * Timeout).State);

    /// <summary>Three operators each run several commands on the same bucket, through two nodes.</summary>
    public Task StartOtherCommands()
    {
        var (admin, other) = (Cluster.Admin("others"), Nodes[1].Address);
        return Task.WhenAll(
            RepeatAsync(i => DeclareAsync(admin, other, $"field{i}")),
            RepeatAsync(i => admin.GrantAsync(other, ReadGrant with { Credential = $"token:t{i}" }, Timeout)),
            RepeatAsync(i => admin.SetStaleReadsAsync(Contact, Bucket, i % 2 == 0, Timeout)));

        static async Task RepeatAsync(Func<int, Task> command)
        {
            for (var i = 0; i < 4; i++) await command(i);
        }
    }

    public void CrashAndRestart()
    {
        SimNode[] running = [.. Nodes.Where(node => node.Process.IsAlive)];
        foreach (var node in running) Cluster.Kill(node, losesTail: false);
        foreach (var node in running)
        {
            node.Disk.Stall = TimeSpan.Zero;
            Cluster.Start(node);
        }
        Pass(6);
    }

    private static bool IsStaged(ClusterState state) => state.Staged.Any();

    private static bool HasGrant(ClusterState state) => GrantEntries.All(state.Entries).Contains(ReadGrant);

    private static bool HasIndex(ClusterState state) =>
        state.BucketTable[Bucket].Registers[IndexGeneration.RegisterPrefix + "name"].Value != "";

    private void Pass(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

    private Task DeclareAsync(DynamoAdmin admin, NodeAddress contact, string name) =>
        admin.DeclareIndexAsync(contact, Bucket, name, new(name), Timeout);

    private Task LinkAsync() => _admin.LinkAsync(Contact, _peer!.Nodes[0].Address, Timeout);

    private void StartPeer()
    {
        _peer = new(Cluster.World, new(Nodes: 3, Partitions: 4) { Site = "west" });
        _peer.AwaitFounding();
    }

    private void PlanJoin()
    {
        Cluster.Finish(_admin.StageAsync(Contact, Nodes[3].Id, ChangeKind.Join, null, Timeout));
        _plan = Cluster.Run(_admin.PlanAsync(Contact, Timeout), 2 * Timeout);
    }

    private void PlanJoinWithoutOneNode()
    {
        Cluster.Kill(Nodes[2], losesTail: false);
        Pass(8);
        PlanJoin();
    }

    private void LoseTwoDisks()
    {
        foreach (var node in Nodes.Skip(1).Take(2))
        {
            Cluster.Kill(node, losesTail: false);
            node.Disk.Wipe();
            Cluster.Start(node);
        }
        Pass(15);
    }

    /// <param name="IsIn">Whether a state shows the change.</param>
    internal sealed record Command(Func<CommandStage, Task> Start, Func<ClusterState, bool> IsIn)
    {
        public Action<CommandStage> Prepare { get; init; } = _ => { };
    }
}
