using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>Sends the requests of one step of a stop. None of them outlasts the step's duration, which begins at once.</summary>
internal sealed class StopStep(ActorSystem system, TimeSpan duration, CancellationToken cancellation)
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(200);

    private readonly TimeSpan _deadline = system.Scheduler.MonotonicClock + duration;

    private TimeSpan TimeLeft => _deadline - system.Scheduler.MonotonicClock;

    public IActorRef OwnActor(ClusterView view, string name) => NodePaths.Of(system, view.Self, OwnAddress(view), name);

    /// <returns>Null: no response of that type has come in time.</returns>
    public async Task<T?> TryAskAsync<T>(IActorRef target, object request, TimeSpan? timeout = null)
        where T : class
    {
        var limit = AtMostTimeLeft(timeout ?? duration);
        if (limit <= TimeSpan.Zero) return null;
        return await system.AskFromOutside<object>(target, request, limit, cancellation).OrNullOnTimeout() as T;
    }

    /// <summary>Changes the cluster's state, and waits until the node's live peers have the change.</summary>
    /// <returns>False: the time has run out.</returns>
    public async Task<bool> AnnounceAsync(
        ClusterView view, Func<ClusterState, ClusterState> change, Func<ClusterState, bool> hasChange)
    {
        var gossiper = NodePaths.GossiperAt(system, OwnAddress(view));
        if (await TryAskAsync<ChangeState>(gossiper, new ChangeState(change)) is null) return false;
        Member[] unaware = [.. StopNotices.Recipients(view)];
        Array.ForEach(unaware, GossipWith);
        await PauseAsync(FirstPause);
        await new UntilAllKnow(FirstPause, MaxPause, PauseAsync).RunAsync(PollAsync, _ => TimeLeft <= TimeSpan.Zero, GossipWith);
        return unaware.Length == 0;

        async Task<Member[]> PollAsync()
        {
            var states = await Task.WhenAll(unaware.Select(peer => StateAtAsync(NodePaths.GossiperAt(system, peer.Address))));
            var own = await StateAtAsync(gossiper) ?? view.State;
            // A peer that stops too needs no news, and may have ended already.
            unaware = [.. unaware.Where((peer, i) => !Knows(states[i]) && !StopNotices.IsGiven(own, peer.Id))];
            return unaware;
        }

        bool Knows(ClusterState? state) => state is not null && hasChange(state);

        void GossipWith(Member peer) => gossiper.Tell(new Introduce(peer.Address), ActorRefs.NoSender);
    }

    private static NodeAddress OwnAddress(ClusterView view) => view.State.Members[view.Self].Address;

    private async Task<ClusterState?> StateAtAsync(IActorRef gossiper) =>
        (await TryAskAsync<ClusterDirectory>(gossiper, DirectoryRequest.Whole, PollTimeout))?.State;

    private Task PauseAsync(TimeSpan time) =>
        AtMostTimeLeft(time) is { Ticks: > 0 } pause ? system.Pause(pause, cancellation) : Task.CompletedTask;

    private TimeSpan AtMostTimeLeft(TimeSpan time) => TimeSpan.FromTicks(Math.Min(time.Ticks, TimeLeft.Ticks));
}
