namespace Dynamo.Core.Links;

/// <summary>
/// Computes a link's recovery point from the members' reports. Tree comparisons of all partitions set a point, and the
/// journals carry it forward while each member's journal reaches back to it (docs/decisions/datacenters.md).
/// </summary>
internal sealed class RecoveryTracker(int partitions)
{
    private readonly TimeSpan?[] _provenAt = new TimeSpan?[partitions];

    public RecoveryPoint? Point { get; private set; }

    /// <inheritdoc cref="LinkProgress.NeedsProofAfter"/>
    public TimeSpan? NeedsProofAfter { get; private set; }

    /// <summary>Takes over the result of the member that collects the reports.</summary>
    public void Follow(LinkProgress collector, ClockShift shift) =>
        (Point, NeedsProofAfter) = (RecoveryPoint.Later(Point, collector.Sent, shift), collector.NeedsProofAfter + shift.Max);

    /// <param name="members">The nodes that may have acknowledged writes. A silent one holds the point back.</param>
    /// <param name="wallOffsetMs">The cluster's time less the monotonic clock.</param>
    public void Collect(IReadOnlyList<(LinkProgress Of, ClockShift Shift)> reports, int members, long wallOffsetMs)
    {
        foreach (var (report, shift) in reports)
        {
            Point = RecoveryPoint.Later(Point, report.Sent, shift);
            if (report.Proof is not { } proof || proof.Start + shift.Min <= Point?.At) continue;
            for (var p = 0; p < partitions; p++)
                if (proof.Partitions.Contains(p) && !(_provenAt[p] > proof.Start + shift.Min))
                    _provenAt[p] = proof.Start + shift.Min;
        }
        if (!_provenAt.Contains(null)) Advance(_provenAt.Min());
        var journalsFrom = reports.Max(r => r.Of.JournalFrom + r.Shift.Max);
        NeedsProofAfter = Point?.At >= journalsFrom ? null : journalsFrom;
        // An empty journal must not make a lost peer look up to date.
        var isComplete = reports.Count(r => r.Of is { Failure: "", JournalFrom: not null, ShippedTo: not null }) == members;
        if (isComplete && NeedsProofAfter is null) Advance(reports.Min(r => r.Of.ShippedTo + r.Shift.Min));

        void Advance(TimeSpan? to)
        {
            if (to is { } at && !(Point?.At >= at)) Point = new RecoveryPoint(at, (long)at.TotalMilliseconds + wallOffsetMs);
        }
    }
}
