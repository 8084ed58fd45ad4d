using System.Runtime.InteropServices;

namespace Dynamo.Core.Requests;

/// <summary>
/// A client's slots for requests in flight. Requests that cannot go around certain nodes have separate slots for each set
/// of such awaited nodes, because they would take every slot while one of those nodes is slow (docs/decisions/overload.md).
/// </summary>
/// <remarks>
/// The parameters are those of <see cref="Capacity"/>. In the methods, "awaited" names a request's awaited nodes, and is
/// null for an ordinary request.
/// </remarks>
internal sealed class Bulkhead<TParty>(int usual, int max, TimeSpan target)
    where TParty : notnull
{
    // The limit for each set of awaited nodes. It adapts to all requests: while most are prompt, the cluster is not
    // overloaded.
    private readonly Capacity _waiterLimit = new(least: 1, usual, max, target);

    // The limit of the ordinary requests, which adapts to those alone.
    private readonly Capacity _ordinaryLimit = new(least: 1, usual, max, target);
    private readonly Dictionary<string, FairShares<TParty>> _waiterShares = [];
    private readonly FairShares<TParty> _ordinaryShares = new();

    public int InFlight => _waiterLimit.InFlight;

    public int LimitOf(string? awaited) => awaited is null ? _ordinaryLimit.Limit : _waiterLimit.Limit;

    public bool Admits(TParty party, string? awaited)
    {
        var shares = SharesOf(awaited);
        if (awaited is null) return shares.Admits(party, _ordinaryLimit.Limit);
        // The waiters share one maximum, but each set of nodes keeps a slot.
        var otherWaiters = InFlight - _ordinaryShares.Total - shares.Total;
        return shares.Admits(party, Math.Clamp(max - otherWaiters, 1, _waiterLimit.Limit));
    }

    public void Began(TParty party, string? awaited, TimeSpan now)
    {
        SharesOf(awaited).Began(party);
        _waiterLimit.Began(now);
        if (awaited is null) _ordinaryLimit.Began(now);
    }

    /// <param name="isRefused">The nodes refused the request as overloaded.</param>
    public void Ended(TParty party, string? awaited, TimeSpan began, bool isRefused)
    {
        SharesOf(awaited).Ended(party);
        End(_waiterLimit, began, isRefused);
        if (awaited is null) End(_ordinaryLimit, began, isRefused);
    }

    /// <inheritdoc cref="Capacity.Tick"/>
    public void Tick(TimeSpan now)
    {
        _waiterLimit.Tick(now);
        _ordinaryLimit.Tick(now);
        foreach (var (awaited, shares) in _waiterShares)
            if (shares.Total == 0) _waiterShares.Remove(awaited);
    }

    private static void End(Capacity limit, TimeSpan began, bool isRefused)
    {
        if (isRefused) limit.Refused(began);
        else limit.Ended(began, isAnswered: true);
    }

    private FairShares<TParty> SharesOf(string? awaited)
    {
        if (awaited is null) return _ordinaryShares;
        return CollectionsMarshal.GetValueRefOrAddDefault(_waiterShares, awaited, out _) ??= new();
    }
}
