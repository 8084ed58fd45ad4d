using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Gossip;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Records each time that a node logs a refusal for another cluster id.</summary>
internal sealed class RefusalWatcher(SimProcess process, ExtendedActorSystem system) : MinimalActorRef
{
    public override ActorPath Path { get; } = system.Provider.RootPath / "refusal-watcher";

    public override IActorRefProvider Provider => system.Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not Warning warning || warning.LogClass != typeof(Gossiper)) return;
        var text = $"{warning.Message}";
        if (text.Contains("different clusters named", StringComparison.Ordinal))
            process.World.RefusedIds.Add($"at {process.World.Now.TotalSeconds:0.000} s, {process.Name}: {text}");
    }
}
