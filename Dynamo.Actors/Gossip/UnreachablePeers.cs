using Akka.Event;
using Dynamo.Core.Disasters;
using Dynamo.Core.FailureDetection;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Keeps the view's set of unreachable nodes current: those that failure detection believes down, and the members whose
/// history this node refuses.
/// </summary>
internal sealed class UnreachablePeers(
    OwnState own, Detection detection, OwnStore store, ForeignPeers foreign, ILoggingAdapter log)
{
    private Opinions _opinions = Opinions.None;
    private HistoryCount _histories = HistoryCount.None;

    /// <returns>True: the view has changed.</returns>
    public bool Update()
    {
        var hasNewOpinions = !ReferenceEquals(_opinions, detection.Opinions);
        var hasNewHistories = !ReferenceEquals(_histories, store.Histories);
        if (!hasNewOpinions && !hasNewHistories) return false;
        _opinions = detection.Opinions;
        _histories = store.Histories;
        if (hasNewHistories) foreign.Report();

        var refused = _histories.RefusedMembers(own.State).Select(member => member.Id);
        var unreachable = _opinions.Unreachable().Union(refused);
        if (unreachable.SetEquals(own.View.Unreachable)) return false;
        var returned = own.View.Unreachable.Except(unreachable).Where(node => !own.State.IsGone(node));
        foreach (var node in returned.Order()) log.Info("node {0} is reachable again", node);
        own.SetUnreachable(unreachable);
        return true;
    }
}
