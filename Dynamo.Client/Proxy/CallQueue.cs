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
    private readonly Bulkhead<CallLane> _slots = new(Math.Min(Usual, maxInFlight), maxInFlight, target);
    private readonly CallLane _own = new(random, awaited: null);
    private readonly Dictionary<(object? Party, string? Awaited), CallLane> _lanes = [];

    // The lanes with waiting calls, which take turns.
    private readonly Queue<CallLane> _turns = [];

    // Refused calls rest until the next tick, by when the limit has fallen, and then go first in their lanes.
    private readonly Queue<Call> _refused = [];
    private TimeSpan? _openedAt;
    private int _waiting;

    public int InFlight => _slots.InFlight;

    /// <summary>Requests in flight once all that may begin now have begun.</summary>
    public int SoonInFlight(CallLane lane) => Math.Min(InFlight + _waiting, _slots.LimitOf(lane.Awaited));

    public CallLane LaneOf(Call call, string? awaited, TimeSpan now)
    {
        var party = (call.Request.Quorum as RequestSettings)?.Library.Party;
        if (party is null && awaited is null) return _own;
        ref var lane = ref CollectionsMarshal.GetValueRefOrAddDefault(_lanes, (party, awaited), out _);
        lane ??= new(random, awaited);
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
            call = isLate || _slots.Admits(lane, lane.Awaited) ? lane.Next.Dequeue() : null;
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
        _slots.Began(call.Lane, call.Lane.Awaited, now);
    }

    /// <summary>A call has its outcome.</summary>
    public void Ended(Call call, bool isRefused)
    {
        if (!call.IsInFlight) return;
        call.IsInFlight = false;
        _slots.Ended(call.Lane, call.Lane.Awaited, call.Began, isRefused);
    }

    /// <summary>Queues a refused call again, if this client can relieve the nodes by sending fewer at a time.</summary>
    public bool TryRequeue(Call call, string refusal)
    {
        var isBusy = call.Refusal is not null || InFlight + _waiting + _refused.Count >= Usual;
        if (!isBusy || _slots.LimitOf(call.Lane.Awaited) == 1) return false;
        call.Restart(refusal);
        _refused.Enqueue(call);
        return true;
    }

    /// <summary>Call every 100 ms, or a little more often.</summary>
    public void Tick(TimeSpan now)
    {
        _slots.Tick(now);
        while (_refused.TryDequeue(out var call)) Add(call, goesFirst: true);
        foreach (var (key, lane) in _lanes)
            if (now - lane.UsedAt > LaneLife) _lanes.Remove(key);
    }

    private void Add(Call call, bool goesFirst)
    {
        var lane = call.Lane;
        if (lane.Next.Count == 0) _turns.Enqueue(lane);
        (goesFirst ? lane.FollowUps : lane.Waiting).Enqueue(call);
        _waiting++;
    }
}
