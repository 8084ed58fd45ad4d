namespace Dynamo.Core.Requests;

/// <summary>
/// A client's slots for requests in flight. Requests that cannot go around a slow node have slots of their own, because
/// they would take every slot while they wait for it (docs/decisions/flow-control.md).
/// </summary>
/// <remarks>The parameters are those of <see cref="Capacity"/>, and apply to each of the two limits.</remarks>
internal sealed class Bulkhead<TParty>(int usual, int max, TimeSpan target)
    where TParty : notnull
{
    // The limit of the requests that wait for a slow node. It adapts to the other requests too: while those are prompt,
    // the cluster is not overloaded.
    private readonly Capacity _waiterLimit = new(least: 1, usual, max, target);

    // The limit of the other requests, which adapts to those alone.
    private readonly Capacity _ordinaryLimit = new(least: 1, usual, max, target);
    private readonly FairShares<TParty> _waiterShares = new(), _ordinaryShares = new();

    public int InFlight => _waiterShares.Total + _ordinaryShares.Total;

    public int LimitOf(bool waitsForSlowNode) => waitsForSlowNode ? _waiterLimit.Limit : _ordinaryLimit.Limit;

    public bool Admits(TParty party, bool waitsForSlowNode) =>
        SharesOf(waitsForSlowNode).Admits(party, LimitOf(waitsForSlowNode));

    public void Began(TParty party, bool waitsForSlowNode, TimeSpan now)
    {
        SharesOf(waitsForSlowNode).Began(party);
        _waiterLimit.Began(now);
        if (!waitsForSlowNode) _ordinaryLimit.Began(now);
    }

    /// <param name="isRefused">The nodes refused the request as overloaded.</param>
    public void Ended(TParty party, bool waitsForSlowNode, TimeSpan began, bool isRefused)
    {
        SharesOf(waitsForSlowNode).Ended(party);
        End(_waiterLimit, began, isRefused);
        if (!waitsForSlowNode) End(_ordinaryLimit, began, isRefused);
    }

    /// <inheritdoc cref="Capacity.Tick"/>
    public void Tick(TimeSpan now)
    {
        _waiterLimit.Tick(now);
        _ordinaryLimit.Tick(now);
    }

    private static void End(Capacity limit, TimeSpan began, bool isRefused)
    {
        if (isRefused) limit.Refused(began);
        else limit.Ended(began, isAnswered: true);
    }

    private FairShares<TParty> SharesOf(bool waitsForSlowNode) => waitsForSlowNode ? _waiterShares : _ordinaryShares;
}
