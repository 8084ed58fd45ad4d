using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Tests.Storage;
using Dynamo.Actors.Transfers;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.AntiEntropy;

/// <summary>A node at an address of its own, with only a store, its replica, its anti-entropy and its transfers.</summary>
internal sealed class TreeNode : IDisposable
{
    private readonly ActorSystem _system;
    private readonly IActorRef _root;

    /// <param name="errors">Receives the errors that the node logs.</param>
    public TreeNode(NodeId id, IStorageEngine engine, string hocon = "", IActorRef? errors = null)
    {
        Id = id;
        Engine = engine as HeldEngine ?? new HeldEngine(engine);
        _system = ActorSystem.Create(NodePaths.SystemName, Given.Remoting);
        if (errors is not null) _system.EventStream.Subscribe(errors, typeof(Error));
        var address = ((ExtendedActorSystem)_system).Provider.DefaultAddress;
        Member = Given.Member(id, new NodeAddress(address.Host, address.Port!.Value));
        var settings = Given.Settings($"dynamo {{ ring.partitions = 4, anti-entropy {{ interval = 30ms, scan-pause = 1ms }}\n{hocon} }}", id.Name);
        var held = Engine;
        _root = _system.ActorOf(Props.Create(() => new Root(settings, held)), NodePaths.Root);
        AntiEntropy = _root.Ask<IActorRef>(NodePaths.AntiEntropy, Given.Long).GetAwaiter().GetResult();
    }

    public NodeId Id { get; }

    public Member Member { get; }

    public HeldEngine Engine { get; }

    public IActorRef AntiEntropy { get; }

    /// <summary>Tells the node the cluster's members; it starts to compare.</summary>
    public void Show(ClusterState state)
    {
        foreach (var actor in new[] { _root, AntiEntropy }) actor.Tell(new ViewChanged(new ClusterView(Id, state, []), 1));
    }

    public void Dispose() => _system.Terminate().Wait(Given.Long);

    private sealed class Root(DynamoSettings settings, IStorageEngine engine) : UntypedActor
    {
        private readonly StoreDamage _damage = new(settings.Node.Id, Context.GetLogger());
        private IActorRef _transfers = ActorRefs.Nobody;

        protected override void PreStart()
        {
            var replica = Context.StartReplica(engine, NodePaths.NameOf(NodePaths.Replica, settings.Node.Id));
            Context.ActorOf(
                ReplicaReader.Props(settings.Node.Id, engine, new HintsUnderWay(), isWitness: false),
                NodePaths.NameOf(NodePaths.Scanner, settings.Node.Id));
            var antiEntropy = Context.ActorOf(AntiEntropyActor.Props(settings, engine, replica, Given.Pace()), NodePaths.NameOf(NodePaths.AntiEntropy, settings.Node.Id));
            _transfers = Context.ActorOf(
                TransferActor.Props(settings, engine, replica, antiEntropy, Given.Pace()), NodePaths.NameOf(NodePaths.Transfers, settings.Node.Id));
        }

        protected override void OnReceive(object message)
        {
            if (message is DamagedRecord damaged) _damage.Note(damaged);
            else if (message is PartitionLags or ViewChanged) _transfers.Tell(message);
            else if (message is string actor) Sender.Tell(Context.Child(NodePaths.NameOf(actor, settings.Node.Id)));
        }
    }
}
