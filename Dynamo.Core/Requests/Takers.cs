using Dynamo.Core.Quorum;

namespace Dynamo.Core.Requests;

/// <summary>
/// The healthy primaries of a get that take writes, once another primary is known to refuse them. Refusers miss every
/// write for as long as their disks are full, so they make no quorum among themselves while a taker may still respond.
/// </summary>
/// <remarks>It changes in place, as a part of its get. It is empty until a refuser responds.</remarks>
internal struct Takers
{
    private PlaceSet _places;
    private bool _hasRefuser;

    /// <param name="healthyPrimaries">Used only for the first refuser.</param>
    public void AddRefuser(int place, PlaceSet healthyPrimaries)
    {
        if (!_hasRefuser) _places = healthyPrimaries;
        _hasRefuser = true;
        _places = _places.Without(place);
    }

    public readonly bool Contains(int place) => _places.Contains(place);

    /// <summary>No taker counts for the quorum yet, and one still may.</summary>
    public readonly bool AreAwaited(in RequestQuorum quorum) =>
        !quorum.IsAnyAcked(_places) && quorum.IsAnyPending(_places);
}
