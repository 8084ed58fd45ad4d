using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Access;
using Dynamo.Actors.Membership;
using Dynamo.Core.Gossip;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Tells the rest of the node what the gossiper knows: the view, and whom the node may serve.</summary>
/// <param name="listeners">Get each <see cref="ViewChanged"/>.</param>
internal sealed class ViewPublisher(
    OwnState own, OwnLifecycle life, SavedAddresses addresses, Clocks clocks, RollCaller rollCalls,
    ImmutableArray<IActorRef> listeners, ActorSystem system)
{
    private readonly AccessControl _access = AccessControl.Of(system);

    /// <summary>Sends the view to the listeners, if the node serves.</summary>
    public void Publish()
    {
        if (!life.IsServing || own.IsStoreOld) return;
        clocks.Use(own.View);
        Tell(own.View);
    }

    /// <summary>Tells the node's endpoints whether they may rely on its grants.</summary>
    public void NoteWhetherGrantsAreCurrent()
    {
        var isInTouch = _access.Policy.IsOpen ? life.ShowsDirectory : life.IsServing;
        _access.SetCurrent(isInTouch && own.Id is not null);
    }

    /// <summary>Tells the listeners if the node has begun or ceased to serve, or hides other addresses than before.</summary>
    public void PublishServiceChange(bool wasServing)
    {
        var hidesOthers = addresses.Update(own.View);
        if (hidesOthers || !wasServing) Publish();
        if (wasServing && !life.IsServing) Tell(own.View with { IsInDoubt = true });
    }

    private void Tell(ClusterView view)
    {
        var (shown, hash) = addresses.Shown(view, own.DirectoryHash);
        var changed = new ViewChanged(shown, hash)
        {
            Time = clocks.Time,
            ReapableUpTo = rollCalls.ReapableUpTo,
            Basis = rollCalls.Basis,
        };
        foreach (var listener in listeners) listener.Tell(changed);
    }
}
