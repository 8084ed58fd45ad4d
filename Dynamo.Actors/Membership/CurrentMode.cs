using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Gossip;

namespace Dynamo.Actors.Membership;

/// <summary>
/// Holds a node's only <see cref="NodeMode"/>. The root actor alone changes it. The other actors keep no copy, so one that
/// restarts cannot forget a drain or a stop.
/// </summary>
internal sealed class CurrentMode
{
    private static readonly ConditionalWeakTable<ActorSystem, CurrentMode> BySystem = [];
    private volatile NodeMode _value = NodeMode.Serving;

    public NodeMode Value => _value;

    public static CurrentMode Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void On(ModeEvent happened) => _value = _value.Next(happened);
}
