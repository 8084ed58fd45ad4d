using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Node;
using Dynamo.Hosting;
using Dynamo.Protocol;
using Dynamo.Storage;

namespace Dynamo.Fuzzing.Targets;

/// <summary>A node's actors, to which any message may be sent.</summary>
internal sealed class LiveNode
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly ActorSystem _system;
    private readonly IActorRef _listener;
    private readonly IActorRef[] _actors;

    public LiveNode()
    {
        var config = NodeConfig.Parse("""
            dynamo { node.name = n1, storage.engine = memory, http.enabled = off, bucket { n = 1, r = 1, w = 1 } }
            akka { loglevel = ERROR, stdout-loglevel = OFF, loggers = [], remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
            """);
        _system = ActorSystem.Create(NodePaths.SystemName, config.Akka);
        _listener = _system.ActorOf(Props.Create(() => new Listener(_failures)));
        _system.EventStream.Subscribe(_listener, typeof(Error));
        DynamoNode.Start(_system, config.Settings, StorageEngines.Open(config.Settings.Storage, config.Settings.Cluster.Name, config.Settings.Node.Id));
        var named = new[] { NodePaths.Coordinator, NodePaths.Replica, NodePaths.Reader, NodePaths.Hints, NodePaths.AntiEntropy, NodePaths.Transfers, NodePaths.HandOff, NodePaths.Reaper, NodePaths.Snapshots, NodePaths.Scanner, NodePaths.Expiry, NodePaths.Upkeep }
            .Select(name => $"/user/{NodePaths.Root}/{NodePaths.NameOf(name, config.Settings.Node.Id)}");
        // When the root answers, it has started the others.
        var root = Find($"/user/{NodePaths.Root}");
        _actors = [root, .. named.Append($"/user/{NodePaths.Root}/{NodePaths.Gossiper}").Append($"/system/{NodePaths.Receptionist}").Select(Find)];
    }

    /// <summary>An administrator's message may have removed the node.</summary>
    public bool HasEnded => CoordinatedShutdown.Get(_system).ShutdownReason is not null || _system.WhenTerminated.IsCompleted;

    /// <summary>Sends the message to each actor, and waits until all have taken it.</summary>
    /// <returns>The failure of an actor; null: there was none.</returns>
    public string? Take(object message)
    {
        foreach (var actor in _actors) actor.Tell(message, ActorRefs.NoSender);
        try
        {
            Task.WhenAll(_actors.Select(actor => actor.Ask<ActorIdentity>(new Identify(null), Limit))).Wait();
            // A supervisor logs a failure before the actor answers again, but the listener may not have read it yet.
            _listener.Ask<ActorIdentity>(new Identify(null), Limit).Wait();
        }
        catch (Exception e) when (e is AggregateException or ObjectDisposedException && HasEnded)
        {
            // Its end is judged by its reason.
        }
        if (CoordinatedShutdown.Get(_system).ShutdownReason is NodeFailed failed) return failed.Words;
        return _failures.TryDequeue(out var failure) ? failure : null;
    }

    private IActorRef Find(string path) => _system.ActorSelection(path).ResolveOne(Limit).GetAwaiter().GetResult();

    private sealed class Listener(ConcurrentQueue<string> failures) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is Error { Cause: { } cause } error) failures.Enqueue($"{error.Message}\n{cause}");
        }
    }
}
