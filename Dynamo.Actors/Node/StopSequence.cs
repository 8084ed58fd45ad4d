using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Links;
using Dynamo.Actors.Membership;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>The node is going to stop, and serves until the <see cref="StopRequest"/>.</summary>
internal sealed record StopDelayed;

/// <summary>Drains a node for the rest of its life. The response is <see cref="StopProgress"/>.</summary>
internal sealed record StopRequest;

/// <param name="InFlight">The requests that the node still coordinates.</param>
/// <param name="View">Null: the node does not serve, and may lack the two actors.</param>
internal sealed record StopProgress(int InFlight, ClusterView? View, IActorRef Gossiper, IActorRef Links);

/// <summary>What a node does between the signal to stop and the end of its actor system.</summary>
/// <param name="node">The node's root actor.</param>
/// <param name="timeout">The time for the requests in flight, and again for the handoff.</param>
/// <param name="cancellation">Skips the remaining steps.</param>
internal sealed class StopSequence(ActorSystem system, IActorRef node, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(500);

    // 'dynamo down' kills a node after ten seconds, and the drain needs some of them.
    private static readonly TimeSpan NoticeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollTimeout = NoticeTimeout / 2;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(200);

    // A request that has crossed the last hint must still be refused, or it would time out in doubt.
    private static readonly TimeSpan LastRefusals = TimeSpan.FromMilliseconds(100);

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    /// <summary>For a node whose root actor responds at once. The last poll of each wait may begin just before its timeout.</summary>
    public static TimeSpan MaxDuration(TimeSpan timeout)
    {
        var notice = NoticeTimeout + PollTimeout;
        return timeout + DrainInterval + (timeout > notice ? timeout : notice) + LastRefusals;
    }

    public async Task RunAsync()
    {
        try
        {
            TellClients(await DrainAsync());
            var progress = await AwaitRequestsAsync();
            if (progress.View is not { } view) return;
            await Task.WhenAll(GiveNoticeAsync(progress.Gossiper, view), HandOffAsync(progress.Links));
            // Once more, because a directory from a peer without the notice has erased the first hint.
            TellClients(progress);
            await PauseAsync(LastRefusals);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            // A node that does not respond has nothing to finish, and a caller that cancels waits no longer.
        }
    }

    private Task<StopProgress> DrainAsync() =>
        system.AskFromOutside<StopProgress>(node, new StopRequest(), timeout, cancellation);

    private async Task<StopProgress> AwaitRequestsAsync()
    {
        var deadline = Now + timeout;
        while (true)
        {
            await PauseAsync(DrainInterval);
            var progress = await DrainAsync();
            if (progress.InFlight == 0 || Now >= deadline) return progress;
        }
    }

    /// <summary>Sends the response of a drained node to a request for the directory, which clients also take unasked.</summary>
    private void TellClients(StopProgress progress)
    {
        if (progress.View is not { } view) return;
        var hint = Directories.Unchanged(view, isDraining: true);
        var provider = ((ExtendedActorSystem)system).Provider;
        foreach (var client in RecentClients.Of(system).All) provider.ResolveActorRef(client).Tell(hint, node);
    }

    private async Task HandOffAsync(IActorRef links)
    {
        if (await TryAskAsync<CleanStopEnded>(links, new CleanStopRequest(), timeout) is not null) return;
        Logging.GetLogger(system, "stop").Warning(
            "the handoff did not end within {0} s (dynamo.request.timeout): the peers may lack some of this node's records "
                + "until it runs again, and recovery points and 'dynamo admin sync' wait for it",
            timeout.TotalSeconds);
    }

    /// <summary>Gives the node's <see cref="StopNotices">notice</see>, and waits until its live peers have it.</summary>
    private async Task GiveNoticeAsync(IActorRef gossiper, ClusterView view)
    {
        var deadline = Now + NoticeTimeout;
        if (!StopNotices.IsGiven(StopNotices.Give(view.State, view.Self), view.Self)) return;
        var notice = new ChangeState(state => StopNotices.Give(state, view.Self));
        if (await TryAskAsync<ChangeState>(gossiper, notice, PollTimeout) is null) return;
        Member[] unaware = [.. StopNotices.Recipients(view)];
        Array.ForEach(unaware, GossipWith);
        await PauseAsync(FirstPause);
        await new UntilAllKnow(FirstPause, MaxPause, PauseAsync).RunAsync(PollAsync, _ => Now >= deadline, GossipWith);

        async Task<Member[]> PollAsync()
        {
            var states = await Task.WhenAll(unaware.Select(peer => StateAtAsync(NodePaths.GossiperAt(system, peer.Address))));
            var own = await StateAtAsync(gossiper) ?? view.State;
            // A peer that stops too relays nothing more, and may have ended already.
            unaware = [.. unaware.Where((peer, i) => !HasNotice(states[i]) && !StopNotices.IsGiven(own, peer.Id))];
            return unaware;
        }

        bool HasNotice(ClusterState? state) => state is not null && StopNotices.IsGiven(state, view.Self);

        void GossipWith(Member peer) => gossiper.Tell(new Introduce(peer.Address), ActorRefs.NoSender);
    }

    private async Task<ClusterState?> StateAtAsync(IActorRef gossiper) =>
        (await TryAskAsync<ClusterDirectory>(gossiper, DirectoryRequest.Whole, PollTimeout))?.State;

    private async Task<T?> TryAskAsync<T>(IActorRef target, object request, TimeSpan limit)
        where T : class
    {
        try
        {
            return await system.AskFromOutside<object>(target, request, limit, cancellation) as T;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private Task PauseAsync(TimeSpan time) => system.Pause(time, cancellation);
}
