using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Quorum;

/// <summary>The participants that had acknowledged a request at some moment. Two are equal only if they share their list of participants.</summary>
/// <param name="Acked">A bit for each place.</param>
/// <param name="Synced">A bit for each place that had the write on disk.</param>
internal readonly record struct Acks(ImmutableArray<Participant> Participants, ulong Acked, ulong Synced)
{
    internal PlaceSet AckedPlaces => new(Acked);

    public bool HasAcked(int place) => AckedPlaces.Contains(place);

    public bool HasSynced(int place) => new PlaceSet(Synced).Contains(place);
}
