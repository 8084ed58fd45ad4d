using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Gossip;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Records each time that a node logs that it refuses a history, or has stopped serving for one.</summary>
internal sealed class RefusalWatcher(SimProcess process, ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.RootPath / "refusal-watcher";

    public override IActorRefProvider Provider => system.Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not Warning warning || warning.LogClass != typeof(Gossiper)) return;
        var text = $"{warning.Message}";
        if (text.Contains("a restore or a start from copies", StringComparison.Ordinal))
            process.World.RefusedHistories.Add($"at {process.World.Now.TotalSeconds:0.000} s, {process.Name}: {text}");
    }
}
