using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Gossip;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>The node is going to stop, and serves until the <see cref="StopRequest"/>.</summary>
internal sealed record StopDelayed;

/// <summary>Drains a node for the rest of its life. The response is <see cref="StopProgress"/>.</summary>
internal sealed record StopRequest;

/// <param name="InFlight">The requests that the node still coordinates.</param>
/// <param name="Owners">Null: the node does not serve, and may lack its other actors.</param>
internal sealed record StopProgress(int InFlight, Placement? Owners);

/// <summary>
/// What a node does between the signal to stop and the end of its actor system. Nothing else sets a <see cref="StopStage"/>.
/// </summary>
/// <param name="node">The node's root actor.</param>
/// <param name="timeout">The time for the requests in flight, and again for the handoff.</param>
/// <param name="cancellation">Skips the remaining steps.</param>
internal sealed class StopSequence(ActorSystem system, IActorRef node, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(500);

    // 'dynamo down' kills a node after ten seconds, and the drain needs some of them.
    private static readonly TimeSpan NoticeTimeout = TimeSpan.FromSeconds(2);

    // The notice tells the peers why the node abstains from reads. A silent peer must not use up the handoff's time.
    private static readonly TimeSpan NoticeHeadStart = TimeSpan.FromMilliseconds(100);

    // A request that has crossed the last hint must still be refused, or it would time out in doubt.
    private static readonly TimeSpan LastRefusals = TimeSpan.FromMilliseconds(100);

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    /// <summary>For a node whose root actor responds at once. The drain's last poll may begin just before its timeout.</summary>
    public static TimeSpan MaxDuration(TimeSpan timeout) =>
        timeout + DrainInterval + (timeout > NoticeTimeout ? timeout : NoticeTimeout) + LastRefusals;

    /// <summary>Makes the node unready. It serves as before until <see cref="RunAsync"/>.</summary>
    public static void BeginDelay(IActorRef node) => node.Tell(new StopDelayed());

    /// <returns>The result of the handoff, which is logged too.</returns>
    public async Task<HandoffResult> RunAsync()
    {
        Placement? owners = null;
        HandoffResult? result = null;
        try
        {
            TellClients((await DrainAsync()).Owners);
            owners = (await AwaitRequestsAsync()).Owners;
            var step = new StopStep(system, timeout, cancellation);
            var notice = GiveNoticeAsync(owners);
            await Task.WhenAny(notice, system.Pause(NoticeHeadStart, cancellation));
            var handoff = HandOffAsync(step, owners);
            await Task.WhenAll(notice, handoff);
            result = await handoff;
            // Once more, because a directory from a peer without the notice has erased the first hint.
            TellClients(owners);
            await system.Pause(LastRefusals, cancellation);
        }
        catch (AskTimeoutException)
        {
            result = HandoffResult.Skipped("this node's actors do not respond");
        }
        catch (OperationCanceledException)
        {
            result ??= HandoffResult.Failed("the host waits no longer (HostOptions.ShutdownTimeout)");
        }
        Log(result, isLinked: owners?.View.State.Links.Datacenters.IsEmpty == false);
        return result;
    }

    private Task<StopProgress> DrainAsync() =>
        system.AskFromOutside<StopProgress>(node, new StopRequest(), timeout, cancellation);

    private async Task<StopProgress> AwaitRequestsAsync()
    {
        var deadline = Now + timeout;
        while (true)
        {
            await system.Pause(DrainInterval, cancellation);
            var progress = await DrainAsync();
            if (progress.InFlight == 0 || Now >= deadline) return progress;
        }
    }

    /// <summary>Sends the response of a drained node to a request for the directory, which clients also take unasked.</summary>
    private void TellClients(Placement? owners)
    {
        if (owners is null) return;
        var hint = Directories.Unchanged(owners.View, isDraining: true);
        var provider = ((ExtendedActorSystem)system).Provider;
        foreach (var client in RecentClients.Of(system).All) provider.ResolveActorRef(client).Tell(hint, node);
    }

    /// <summary>Gives the node's <see cref="StopNotices">notice</see>, and waits until its live peers have it.</summary>
    private Task GiveNoticeAsync(Placement? owners)
    {
        if (owners is not { View: var view } || !StopNotices.IsGiven(StopNotices.Give(view.State, view.Self), view.Self))
            return Task.CompletedTask;
        return new StopStep(system, NoticeTimeout, cancellation).AnnounceAsync(
            view, state => StopNotices.Give(state, view.Self), state => StopNotices.IsGiven(state, view.Self));
    }

    private async Task<HandoffResult> HandOffAsync(StopStep step, Placement? owners)
    {
        if (owners is null) return HandoffResult.Skipped(CleanStops.DoesNotServe);
        if (CleanStops.WhyNotBegin(owners) is { } obstacle) return HandoffResult.Skipped(obstacle);
        return await step.TryAskAsync<object>(node, new BeginHandoff()) switch
        {
            null => HandoffResult.TimedOut("this node's disk did not finish its commits"),
            AdminRefused refused => HandoffResult.Failed(refused.Reason),
            _ => await new CleanStop(step, node, owners).RunAsync(),
        };
    }

    private void Log(HandoffResult result, bool isLinked)
    {
        if (result.Ending == HandoffEnding.Done) return;
        var log = Logging.GetLogger(system, "stop");
        var ending = result.Ending switch
        {
            HandoffEnding.Skipped => "was skipped",
            HandoffEnding.TimedOut => $"did not end within {timeout.TotalSeconds} s (dynamo.request.timeout)",
            _ => "failed",
        };
        if (result.Ending == HandoffEnding.Skipped && !isLinked)
        {
            log.Info("the handoff {0}, because {1}", ending, result.Reason);
            return;
        }
        log.Warning(
            "the handoff {0}, because {1}: the peers may lack some of this node's records until it runs again{2}",
            ending, result.Reason, isLinked ? ", and recovery points and 'dynamo admin sync' wait for it" : "");
    }
}
