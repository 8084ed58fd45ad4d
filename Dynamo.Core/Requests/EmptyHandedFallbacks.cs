using Dynamo.Core.Quorum;

namespace Dynamo.Core.Requests;

/// <summary>
/// The fallbacks of a get that have responded before anything was found. Each replaces a primary that may hold the key,
/// so it stays pending in the quorum until something is found, or until no other participant is pending.
/// </summary>
/// <remarks>It changes in place, as a part of its get.</remarks>
internal struct EmptyHandedFallbacks
{
    private PlaceSet _undecided;

    /// <summary>How many of them were counted as failures.</summary>
    public int Rejected { get; private set; }

    public void Add(int place) => _undecided = _undecided.With(place);

    public readonly bool IsUndecided(int place) => _undecided.Contains(place);

    /// <summary>
    /// Counts them all once something is found. If all participants have responded and hold nothing, it counts those
    /// that took part from the start, provided that a primary has responded. The others fail.
    /// </summary>
    /// <param name="initial">The participants that took part from the start.</param>
    public void Decide(ref RequestQuorum quorum, bool isFound, PlaceSet initial)
    {
        if (_undecided.IsEmpty) return;
        if (!isFound && quorum.PendingCount > _undecided.Count) return;
        foreach (var place in _undecided)
        {
            if (isFound || (initial.Contains(place) && quorum.PrimaryCount > 0))
            {
                quorum.Ack(place);
            }
            else
            {
                quorum.Fail(place);
                Rejected++;
            }
        }
        _undecided = PlaceSet.Empty;
    }
}
