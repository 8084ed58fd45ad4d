using System.Runtime.InteropServices;

namespace Dynamo.Core.Requests;

/// <summary>Divides a concurrency limit among the parties that have requests in flight (docs/decisions/overload.md).</summary>
internal sealed class FairShares<TParty>
    where TParty : notnull
{
    private readonly Dictionary<TParty, int> _inFlight = [];

    /// <summary>The requests in flight of all parties.</summary>
    public int Total { get; private set; }

    /// <summary>
    /// A lone party may use the whole limit. Beyond the limit there is a reserve of a tenth, for parties that have less than
    /// an equal share.
    /// </summary>
    public bool Admits(TParty party, int limit)
    {
        if (Total < limit) return true;
        var own = _inFlight.GetValueOrDefault(party);
        var others = _inFlight.Count - (own > 0 ? 1 : 0);
        return others > 0 && own < Math.Max(1, limit / (others + 1)) && Total < limit + Math.Max(1, limit / 10);
    }

    public void Began(TParty party, int weight = 1)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_inFlight, party, out _) += weight;
        Total += weight;
    }

    public void Ended(TParty party, int weight = 1)
    {
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_inFlight, party, out _) -= weight) <= 0) _inFlight.Remove(party);
        Total -= weight;
    }
}
