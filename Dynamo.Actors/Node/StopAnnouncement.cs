using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>Gives a drained node's <see cref="StopNotices">notice</see>, and waits until its live peers have it.</summary>
internal sealed class StopAnnouncement(ActorSystem system, IActorRef gossiper)
{
    // 'dynamo down' kills a node after ten seconds, and the drain needs some of them.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AskTimeout = Timeout / 2;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(200);

    /// <summary>The last poll may begin just before the timeout.</summary>
    public static TimeSpan MaxDuration => Timeout + AskTimeout;

    public async Task RunAsync(ClusterView view)
    {
        var deadline = system.Scheduler.MonotonicClock + Timeout;
        if (!StopNotices.IsGiven(StopNotices.Give(view.State, view.Self), view.Self)) return;
        var notice = new ChangeState(state => StopNotices.Give(state, view.Self));
        if (await TryAskAsync<ChangeState>(gossiper, notice) is null) return;
        Member[] unaware = [.. StopNotices.Recipients(view)];
        Array.ForEach(unaware, GossipWith);
        await system.Pause(FirstPause);
        await new UntilAllKnow(FirstPause, MaxPause, pause => system.Pause(pause))
            .RunAsync(PollAsync, _ => system.Scheduler.MonotonicClock >= deadline, GossipWith);

        async Task<Member[]> PollAsync()
        {
            var states = await Task.WhenAll(unaware.Select(peer => StateAtAsync(NodePaths.GossiperAt(system, peer.Address))));
            var own = await StateAtAsync(gossiper) ?? view.State;
            // A peer that stops too relays nothing more, and may have ended already.
            unaware = [.. unaware.Where((peer, i) => !HasNotice(states[i]) && !StopNotices.IsGiven(own, peer.Id))];
            return unaware;
        }

        bool HasNotice(ClusterState? state) => state is not null && StopNotices.IsGiven(state, view.Self);
    }

    private static async Task<T?> TryAskAsync<T>(IActorRef target, object request)
        where T : class
    {
        try
        {
            return await target.Ask<object>(request, AskTimeout) as T;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static async Task<ClusterState?> StateAtAsync(IActorRef node) =>
        (await TryAskAsync<ClusterDirectory>(node, DirectoryRequest.Whole))?.State;

    private void GossipWith(Member peer) => gossiper.Tell(new Introduce(peer.Address), ActorRefs.NoSender);
}
