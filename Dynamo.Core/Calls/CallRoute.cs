using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Calls;

/// <summary>
/// Routes one request of a client: to which nodes it goes, one after the other, and when the client gives up. A get moves on to the next replica when one
/// is late. A put that may have reached its node does not, unless the client resends puts: there would be two writes, and one could come back after the
/// other was replaced.
/// </summary>
/// <param name="attemptTimeout">Time limit for one node's answer.</param>
internal sealed class CallRoute(StorageKey key, bool isWrite, bool isResent, TimeSpan deadline, TimeSpan attemptTimeout)
{
    // A node gets a little less than the time left, so that its own answer, with how many replicas answered, is here before the client gives up.
    private const int TenthsForNode = 9;
    private static readonly TimeSpan MinForNode = TimeSpan.FromMilliseconds(1);

    // Before the nodes are tried again when the request could be sent to none, or none serves yet. It doubles each time, up to half of the time that is left.
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);

    private TimeSpan _deadline = deadline;
    private TimeSpan? _attemptDeadline;
    private (RefusalKind Kind, string Reason)? _lastRefusal;
    private TimeSpan _pause = FirstPause;
    private bool _isPaused;

    // The node that was late when a second one was asked too.
    private NodeId? _hedged;

    // Nodes that were sent the request and have not answered or failed yet.
    private int _open;

    /// <summary>The nodes that were sent the request: almost always one.</summary>
    public ImmutableArray<NodeId> Tried { get; private set; } = [];

    /// <summary>Null: the request does not go around a node that lags.</summary>
    internal Steering? Steering { get; init; }

    /// <summary>The request is a write that is in flight to some node, or that some node left unanswered.</summary>
    public bool MayHaveTakenEffect => isWrite && _open > 0;

    /// <summary>Another node was sent the write before the one that answers now, and may have carried it out.</summary>
    public bool MayBeDoneElsewhere => isWrite && _open > 1;

    /// <summary>The time limit of a node that is sent a request now.</summary>
    public static TimeSpan TimeForNode(TimeSpan deadline, TimeSpan now) => new(Math.Max((deadline - now).Ticks * TenthsForNode / 10, MinForNode.Ticks));

    /// <summary>The deadline of the request, or of the newest attempt, has passed.</summary>
    public bool IsDue(TimeSpan now) => now >= _deadline || now >= _attemptDeadline;

    /// <summary>Sends the request to the first node, or to the next one after a failure.</summary>
    public CallStep Next(Router router, TimeSpan now)
    {
        if (router.Next(key, Tried, Steering, now) is not { } node)
        {
            // A node that was asked and is late may still answer.
            if (_open == 0) return MayServeLater(router) && now + FirstPause < _deadline ? Pause(now) : GiveUp(router);
            _attemptDeadline = _deadline;
            return CallStep.Wait.Instance;
        }
        return To(node, now);
    }

    /// <summary>Sends the request to a node that was chosen for it: see <see cref="Router.Sharing"/>.</summary>
    public CallStep.Send To(NodeId node, TimeSpan now)
    {
        Tried = Tried.Add(node);
        _open++;
        _attemptDeadline = now + attemptTimeout < _deadline ? now + attemptTimeout : _deadline;
        return Send(node, now);
    }

    /// <summary>The only node asked so far is late: another replica that answers is asked too, and the first answer counts. For gets alone.</summary>
    /// <returns>Null: there is no such replica.</returns>
    public CallStep.Send? Hedge(Router router, TimeSpan now)
    {
        if (isWrite || Tried.Length != 1 || _open != 1 || router.Next(key, Tried, Steering, now) is not { } node || !router.Reach.Answers(node)) return null;
        _hedged = Tried[0];
        Tried = Tried.Add(node);
        _open++;
        return Send(node, now);
    }

    /// <summary>A node refused the request and did nothing: another replica may serve it.</summary>
    /// <param name="goesOn">False: the others are not asked, since they would refuse it too.</param>
    public CallStep Refused(NodeId node, RefusalKind kind, string reason, Router router, TimeSpan now, bool goesOn = true)
    {
        if (kind == RefusalKind.WrongNode) router.Reach.Failed(node, now);
        // One that serves and refuses says more than one that does not serve.
        if (kind != RefusalKind.WrongNode || _lastRefusal is null or { Kind: RefusalKind.WrongNode }) _lastRefusal = (kind, reason);
        if (goesOn) return Failed(node, router, now);
        return --_open == 0 ? GiveUp(router) : CallStep.Wait.Instance;
    }

    /// <summary>The attempt has had no effect: its message could not be sent, or it is a read whose connection has closed.</summary>
    public CallStep NotSent(NodeId node, Router router, TimeSpan now)
    {
        router.Reach.Failed(node, now);
        return Failed(node, router, now);
    }

    /// <summary>A node has missed its quorum. It may be cut off, so a read waits for the other nodes that it was sent to.</summary>
    /// <returns>False: this failure ends the request.</returns>
    public bool AwaitsOthersThan(NodeId node)
    {
        if (isWrite || _open < 2) return false;
        _open--;
        if (_hedged == node) _hedged = null;
        // Only the last node counts as late, and this one has responded.
        Tried = Tried.Remove(node).Insert(0, node);
        return true;
    }

    /// <summary>Call when <see cref="IsDue"/>.</summary>
    public CallStep TimePassed(Router router, TimeSpan now)
    {
        if (_isPaused) return Resume(router, now);
        if (_hedged is { } first) router.Reach.Failed(first, now);
        _hedged = null;
        if (Tried.Length > 0) router.Reach.Failed(Tried[^1], now);
        if (now >= _deadline) return GiveUp(router);
        if (!MayHaveTakenEffect || (isResent && router.Next(key, Tried, Steering, now) is not null)) return Next(router, now);
        _attemptDeadline = _deadline;
        return CallStep.Wait.Instance;
    }

    /// <summary>Call in place of <see cref="TimePassed"/> while the response is arriving slowly.</summary>
    internal void Postpone(TimeSpan now)
    {
        _attemptDeadline = now + attemptTimeout;
        // Leaves time for another node, in case this one fails after all.
        if (_deadline < now + (2 * attemptTimeout)) _deadline = now + (2 * attemptTimeout);
    }

    /// <summary>The client has another cluster now, whose nodes may serve a request that none could.</summary>
    internal void EndPause(TimeSpan now)
    {
        if (_isPaused) _attemptDeadline = now;
    }

    private CallStep.Send Send(NodeId node, TimeSpan now) => new(node, TimeForNode(_deadline, now), IsAgain: isWrite && _open > 1);

    // No node could be reached, or none of them serves yet: they have just started, say.
    private bool MayServeLater(Router router) => (Tried.Length > 0 || router.HasNoRing) && _lastRefusal is null or { Kind: RefusalKind.WrongNode };

    // A client that was suspended, or cut off, finds all its connections closed, and Akka.Remote sends nothing for a moment after it has lost one.
    private CallStep.Wait Pause(TimeSpan now)
    {
        var half = (_deadline - now) / 2;
        (_isPaused, _attemptDeadline, _pause) = (true, now + (_pause < half ? _pause : half), _pause * 2);
        return CallStep.Wait.Instance;
    }

    private CallStep Resume(Router router, TimeSpan now)
    {
        _isPaused = false;
        if (now >= _deadline) return GiveUp(router);
        Tried = [];
        return Next(router, now);
    }

    // Goes to the next node, unless a later one was asked already, and some node may still respond.
    private CallStep Failed(NodeId node, Router router, TimeSpan now)
    {
        _open--;
        if (_hedged == node) _hedged = null;
        // A write that left now could only end in doubt.
        if (_open == 0 && now >= _deadline) return GiveUp(router);
        return Tried[^1] == node || _open == 0 ? Next(router, now) : CallStep.Wait.Instance;
    }

    private CallStep.GiveUp GiveUp(Router router)
    {
        // One node's refusal says nothing about another node that did not answer.
        if (!MayHaveTakenEffect && _lastRefusal is var (kind, reason))
            return new CallStep.GiveUp(kind == RefusalKind.Overloaded ? CallFailure.Overloaded : CallFailure.Refused, reason);
        return new CallStep.GiveUp(router.State switch
        {
            null => CallFailure.NobodyKnown,
            _ when router.HasNoRing => CallFailure.NoRing,
            _ => CallFailure.NoAnswer,
        });
    }
}
