using System.Diagnostics.CodeAnalysis;
using Dynamo.Core.Requests;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Calls that wait for their turn. Only so many requests are in flight as are answered in good time: with more, each would wait in sockets and mailboxes, where
/// nodes still work on it when its caller has given up. Here it can be given up at no cost.
/// </summary>
/// <param name="maxInFlight">See <see cref="DynamoClientOptions.MaxInFlight"/>.</param>
/// <param name="target">The time that half of the requests should not exceed.</param>
internal sealed class CallQueue(int maxInFlight, TimeSpan target)
{
    // Of hundreds of clients each may have only a few, and all may begin at once. Where answers are fast, the limit rises within milliseconds.
    private const int Usual = 8;
    private readonly Capacity _capacity = new(least: 1, Math.Min(Usual, maxInFlight), maxInFlight, target);
    private readonly Queue<Call> _waiting = [];

    // These go first, or an overloaded client would serve only the reads of read-modify-writes. Each follows a get from
    // the other queue, so they cannot starve it.
    private readonly Queue<Call> _followUps = [];

    // Refused calls rest until the next tick, by when the limit has fallen, and then go first too.
    private readonly Queue<Call> _refused = [];
    private TimeSpan? _openedAt;

    public int InFlight => _capacity.InFlight;

    /// <summary>Requests in flight once all that may begin now have begun.</summary>
    public int SoonInFlight => Math.Min(InFlight + _waiting.Count + _followUps.Count, _capacity.Limit);

    public void Add(Call call) => (call.IsFollowUp ? _followUps : _waiting).Enqueue(call);

    /// <summary>The nodes are known, and calls may go to them.</summary>
    public void Open(TimeSpan now) => _openedAt ??= now;

    /// <summary>Takes the next call whose turn it is, or one that has waited too long (<paramref name="isLate"/>) to be sent.</summary>
    public bool TryTake(TimeSpan now, [NotNullWhen(true)] out Call? call, out bool isLate)
    {
        isLate = false;
        var next = _followUps.Count > 0 ? _followUps : _waiting;
        if (_openedAt is not { } openedAt || !next.TryPeek(out call))
        {
            call = null;
            return false;
        }
        isLate = (now - (call.Made > openedAt ? call.Made : openedAt)).Ticks > call.Timeout.Ticks / 2;
        if (!isLate && _capacity.InFlight >= _capacity.Limit) return false;
        return next.TryDequeue(out call);
    }

    public void Began(Call call, TimeSpan now)
    {
        (call.Began, call.IsInFlight) = (now, true);
        _capacity.Began(now);
    }

    /// <summary>A call has its outcome.</summary>
    public void Ended(Call call, bool isRefused)
    {
        if (!call.IsInFlight) return;
        call.IsInFlight = false;
        if (isRefused) _capacity.Refused(call.Began);
        else _capacity.Ended(call.Began, isAnswered: true);
    }

    /// <summary>Queues a refused call again, if this client can relieve the nodes by sending fewer at a time.</summary>
    public bool TryRequeue(Call call, string refusal)
    {
        var isBusy = call.Refusal is not null || InFlight + _waiting.Count + _followUps.Count + _refused.Count >= Usual;
        if (!isBusy || _capacity.Limit == 1) return false;
        call.Restart(refusal);
        _refused.Enqueue(call);
        return true;
    }

    /// <summary>Call every 100 ms, or a little more often.</summary>
    public void Tick(TimeSpan now)
    {
        _capacity.Tick(now);
        while (_refused.TryDequeue(out var call)) _followUps.Enqueue(call);
    }
}
