using Dynamo.Core.Quorum;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>
/// The stamps of one put in a last-write-wins bucket (docs/decisions/replication.md). If a participant keeps a write with a
/// later stamp, the put is stamped above that write, and its quorum starts over.
/// </summary>
internal sealed class Restamping
{
    private long _aboveMs = long.MinValue;
    private PlaceSet _sentCurrentStamp = PlaceSet.All;
    private PlaceSet _answered;
    private PlaceSet _waiting;

    /// <summary>What follows from a participant's answer.</summary>
    internal enum Next
    {
        /// <summary>The answer counts.</summary>
        Take,

        /// <summary>The answer is to a former stamp.</summary>
        Send,

        /// <summary>The participant waits for the stamp that is being made.</summary>
        Wait,

        /// <summary>A new stamp is needed.</summary>
        Restamp,
    }

    /// <summary>The own store was asked for a new stamp and has not answered.</summary>
    public bool IsUnderWay { get; private set; }

    /// <summary>The participant was sent the current stamp.</summary>
    public void Sent(int place) => _sentCurrentStamp = _sentCurrentStamp.With(place);

    /// <param name="keptMs">The stamp of the write that the participant keeps instead; null: it took this one.</param>
    public Next Answered(int place, long? keptMs)
    {
        // A write that arrived after the participant's first answer is concurrent and may win. This bounds the restamps.
        var mustOvertake = keptMs > _aboveMs && !_answered.Contains(place);
        _answered = _answered.With(place);
        if (mustOvertake) _aboveMs = keptMs!.Value;
        else if (!IsUnderWay) return _sentCurrentStamp.Contains(place) ? Next.Take : Next.Send;
        _waiting = _waiting.With(place);
        return IsUnderWay ? Next.Wait : Next.Restamp;
    }

    /// <param name="dot">The write under its current stamp.</param>
    public StampAgain Begin(Dot dot)
    {
        IsUnderWay = true;
        return new StampAgain(dot, _aboveMs);
    }

    /// <summary>A participant reported a still later write while this stamp was being made.</summary>
    public bool IsOvertaken(VersionSet stamped) => stamped.LastWrite?.TimestampMs <= _aboveMs && _aboveMs < long.MaxValue;

    /// <returns>The participants that wait for the new stamp.</returns>
    public PlaceSet End()
    {
        var waiting = _waiting;
        _waiting = PlaceSet.Empty;
        _sentCurrentStamp = PlaceSet.Empty;
        IsUnderWay = false;
        return waiting;
    }
}
