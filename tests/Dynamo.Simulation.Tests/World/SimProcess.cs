using Akka.Actor;
using Akka.Configuration;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>One simulated machine and the process on it: it can be paused, killed and started again.</summary>
public sealed class SimProcess(SimWorld world, string name, int port)
{
    public SimWorld World { get; } = world;

    public string Site { get; init; } = "";

    public string Name { get; } = name;

    public int Port { get; } = port;

    /// <summary>Draws the times of its disk's reads and commits.</summary>
    public Random DiskTimes { get; } = world.Stream($"disk times {name}");

    public Queue<Action> Turns { get; } = new();

    /// <summary>Raised by each death: messages for an earlier life do not reach the next one.</summary>
    public int Life { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>The end of its last pause. Null: it has had none.</summary>
    public TimeSpan? ResumedAt { get; private set; }

    public bool IsAlive => System is not null;

    /// <summary>Error of this machine's wall clock.</summary>
    public TimeSpan ClockSkew { get; set; }

    /// <summary>The time that each of its turns takes: zero on a machine with CPU to spare.</summary>
    public TimeSpan TurnCost { get; set; }

    public TimeSpan BusyUntil { get; set; }

    /// <summary>The bytes per second that each connection delivers to this process.</summary>
    public double Bandwidth { get; set; } = double.PositiveInfinity;

    public long FramesSent { get; set; }

    public long BytesSent { get; set; }

    public int LargestFrame { get; set; }

    /// <summary>Number of connections that it tried to open.</summary>
    public int Dials { get; set; }

    public ActorSystem? System { get; private set; }

    /// <summary>True while its actor system is being created.</summary>
    public bool IsBeingCreated { get; private set; }

    internal RetryGates? RetryGates { get; private set; }

    public ActorSystem Start(Config config, string name = "dynamo")
    {
        World.Enter();
        IsBeingCreated = true;
        System = ActorSystem.Create(name, Overrides(config).WithFallback(config));
        IsBeingCreated = false;
        System.EventStream.Subscribe(new CrashWatcher(this, (ExtendedActorSystem)System), typeof(Akka.Event.Error));
        System.EventStream.Subscribe(new RefusalWatcher(this, (ExtendedActorSystem)System), typeof(Akka.Event.Warning));
        var life = World.Mutation == WireMutation.ReplyAddressesRepeat ? 0 : Life;
        ReplyAddresses.Seed(System, HashCode.Combine(World.Seed, Name, life));
        RetryGates = new RetryGates(this, System);
        SimDispatchers.DemandAllSimulated(System);
        return System;
    }

    /// <summary>Its index among the ready processes; -1 when it is not ready.</summary>
    internal int ReadyIndex { get; set; } = -1;

    public void Pause()
    {
        IsPaused = true;
        World.Sort(this);
    }

    public void Resume()
    {
        IsPaused = false;
        ResumedAt = World.Now;
        World.Sort(this);
    }

    /// <summary>kill -9: no more turns and timers, and its connections break.</summary>
    public void Kill()
    {
        if (System is not null) SimDispatchers.DemandAllSimulated(System);
        Life++;
        IsPaused = false;
        (System, RetryGates) = (null, null);
        World.Forget(this);
        World.Network.Drop(this);
    }

    private Config Overrides(Config config) => ConfigurationFactory.ParseString($$"""
        sim { world = "{{World.Id}}", process = "{{Name}}" }
        {{SimDispatchers.Overrides(config)}}
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = []
          actor.serializers.dynamo = "Dynamo.Simulation.Tests.World.WatchedSerializer, Dynamo.Simulation.Tests"
          scheduler.implementation = "Dynamo.Simulation.Tests.World.SimScheduler, Dynamo.Simulation.Tests"
          remote.enabled-transports = ["akka.remote.sim"]
          remote.sim {
            transport-class = "Dynamo.Simulation.Tests.World.SimTransport, Dynamo.Simulation.Tests"
            applied-adapters = []
          }
          # What has no answer to ride on is acknowledged by a deadline of the wall clock: never.
          remote.system-message-ack-piggyback-timeout = 1h
          remote.initial-system-message-delivery-timeout = 1h
          # This timer runs in wall time, and would fire on the thread pool.
          remote.command-ack-timeout = infinite
          # A process that ends itself is taken out of the world by the cluster, not by the threads of a shutdown.
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off, terminate-actor-system = off }
        }
        """);

}
