namespace Dynamo.Core.Requests;

/// <summary>
/// A client's slots for requests in flight. Requests that need all replicas have slots of their own, because beside one
/// slow node they would take every slot (docs/decisions/flow-control.md).
/// </summary>
/// <remarks>The parameters are those of <see cref="Capacity"/>, and apply to each of the two limits.</remarks>
internal sealed class Bulkhead<TParty>(int usual, int max, TimeSpan target)
    where TParty : notnull
{
    // The limit of the requests that need all replicas. It adapts to the other requests too: while those are prompt, the
    // cluster is not overloaded.
    private readonly Capacity _allReplicasLimit = new(least: 1, usual, max, target);

    // The limit of the other requests, which adapts to those alone.
    private readonly Capacity _ordinaryLimit = new(least: 1, usual, max, target);
    private readonly FairShares<TParty> _allReplicasShares = new(), _ordinaryShares = new();

    public int InFlight => _allReplicasShares.Total + _ordinaryShares.Total;

    public int LimitOf(bool needsAllReplicas) => needsAllReplicas ? _allReplicasLimit.Limit : _ordinaryLimit.Limit;

    public bool Admits(TParty party, bool needsAllReplicas) =>
        SharesOf(needsAllReplicas).Admits(party, LimitOf(needsAllReplicas));

    public void Began(TParty party, bool needsAllReplicas, TimeSpan now)
    {
        SharesOf(needsAllReplicas).Began(party);
        _allReplicasLimit.Began(now);
        if (!needsAllReplicas) _ordinaryLimit.Began(now);
    }

    /// <param name="isRefused">The nodes refused the request as overloaded.</param>
    public void Ended(TParty party, bool needsAllReplicas, TimeSpan began, bool isRefused)
    {
        SharesOf(needsAllReplicas).Ended(party);
        End(_allReplicasLimit, began, isRefused);
        if (!needsAllReplicas) End(_ordinaryLimit, began, isRefused);
    }

    /// <inheritdoc cref="Capacity.Tick"/>
    public void Tick(TimeSpan now)
    {
        _allReplicasLimit.Tick(now);
        _ordinaryLimit.Tick(now);
    }

    private static void End(Capacity limit, TimeSpan began, bool isRefused)
    {
        if (isRefused) limit.Refused(began);
        else limit.Ended(began, isAnswered: true);
    }

    private FairShares<TParty> SharesOf(bool needsAllReplicas) => needsAllReplicas ? _allReplicasShares : _ordinaryShares;
}
