using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Dynamo.Core.Requests;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Calls that wait for their turn. Only so many requests are in flight as are answered in good time: with more, each would wait in sockets and mailboxes, where
/// nodes still work on it when its caller has given up. Here it can be given up at no cost.
/// </summary>
/// <param name="maxInFlight">See <see cref="DynamoClientOptions.MaxInFlight"/>.</param>
/// <param name="target">The time that half of the requests should not exceed.</param>
/// <param name="random">For load shedding.</param>
internal sealed class CallQueue(int maxInFlight, TimeSpan target, Random random)
{
    // Of hundreds of clients each may have only a few, and all may begin at once. Where answers are fast, the limit rises within milliseconds.
    private const int Usual = 8;
    private static readonly TimeSpan LaneLife = TimeSpan.FromSeconds(10);
    private readonly Capacity _capacity = new(least: 1, Math.Min(Usual, maxInFlight), maxInFlight, target);
    private readonly FairShares<CallLane> _shares = new();
    private readonly CallLane _own = new(random);
    private readonly Dictionary<object, CallLane> _lanes = [];

    // The lanes with waiting calls, which take turns.
    private readonly Queue<CallLane> _turns = [];

    // Refused calls rest until the next tick, by when the limit has fallen, and then go first in their lanes.
    private readonly Queue<Call> _refused = [];
    private TimeSpan? _openedAt;
    private int _waiting;

    public int InFlight => _capacity.InFlight;

    /// <summary>Requests in flight once all that may begin now have begun.</summary>
    public int SoonInFlight => Math.Min(InFlight + _waiting, _capacity.Limit);

    public CallLane LaneOf(Call call, TimeSpan now)
    {
        if (call.Request.Quorum is not RequestSettings { Party: { } party }) return _own;
        var lane = CollectionsMarshal.GetValueRefOrAddDefault(_lanes, party, out _) ??= new(random);
        lane.UsedAt = now;
        return lane;
    }

    public void Add(Call call) => Add(call, call.IsFollowUp);

    /// <summary>The nodes are known, and calls may go to them.</summary>
    public void Open(TimeSpan now) => _openedAt ??= now;

    /// <summary>Takes the next call whose turn it is, or one that has waited too long (<paramref name="isLate"/>) to be sent.</summary>
    public bool TryTake(TimeSpan now, [NotNullWhen(true)] out Call? call, out bool isLate)
    {
        for (var left = _turns.Count; left > 0 && _openedAt is { } openedAt; left--)
        {
            var lane = _turns.Dequeue();
            var next = lane.Next.Peek();
            isLate = (now - (next.Made > openedAt ? next.Made : openedAt)).Ticks > next.Timeout.Ticks / 2;
            call = isLate || _shares.Admits(lane, _capacity.Limit) ? lane.Next.Dequeue() : null;
            if (lane.Next.Count > 0) _turns.Enqueue(lane);
            if (call is null) continue;
            _waiting--;
            return true;
        }
        (call, isLate) = (null, false);
        return false;
    }

    public void Began(Call call, TimeSpan now)
    {
        (call.Began, call.IsInFlight) = (now, true);
        _capacity.Began(now);
        _shares.Began(call.Lane);
    }

    /// <summary>A call has its outcome.</summary>
    public void Ended(Call call, bool isRefused)
    {
        if (!call.IsInFlight) return;
        call.IsInFlight = false;
        _shares.Ended(call.Lane);
        if (isRefused) _capacity.Refused(call.Began);
        else _capacity.Ended(call.Began, isAnswered: true);
    }

    /// <summary>Queues a refused call again, if this client can relieve the nodes by sending fewer at a time.</summary>
    public bool TryRequeue(Call call, string refusal)
    {
        var isBusy = call.Refusal is not null || InFlight + _waiting + _refused.Count >= Usual;
        if (!isBusy || _capacity.Limit == 1) return false;
        call.Restart(refusal);
        _refused.Enqueue(call);
        return true;
    }

    /// <summary>Call every 100 ms, or a little more often.</summary>
    public void Tick(TimeSpan now)
    {
        _capacity.Tick(now);
        while (_refused.TryDequeue(out var call)) Add(call, goesFirst: true);
        foreach (var (party, lane) in _lanes)
            if (now - lane.UsedAt > LaneLife) _lanes.Remove(party);
    }

    private void Add(Call call, bool goesFirst)
    {
        var lane = call.Lane;
        if (lane.Next.Count == 0) _turns.Enqueue(lane);
        (goesFirst ? lane.FollowUps : lane.Waiting).Enqueue(call);
        _waiting++;
    }
}
