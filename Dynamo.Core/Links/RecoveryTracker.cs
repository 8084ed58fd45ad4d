using System.Collections.Immutable;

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

    /// <inheritdoc cref="LinkProgress.Gathered"/>
    public FinishedGathering? Gathered { get; private set; }

    /// <summary>The start of the partition's latest proof, or null.</summary>
    public TimeSpan? ProvenAt(int partition) => _provenAt[partition];

    public void Note(int partition, TimeSpan? provenAt)
    {
        if (provenAt is not null && !(_provenAt[partition] > provenAt)) _provenAt[partition] = provenAt;
    }

    public void Note(FinishedGathering gathering)
    {
        if (!(Gathered?.Start >= gathering.Start)) Gathered = gathering;
    }

    /// <summary>
    /// By partition, the start of its latest proof, if that is after the point. Members share these, so that a collector
    /// that restarts or is replaced goes on where the last one stopped.
    /// </summary>
    /// <param name="notBefore">Earlier proofs no longer hold.</param>
    /// <returns>Empty: no proof is after the point.</returns>
    public ImmutableArray<TimeSpan?> Pending(TimeSpan? notBefore)
    {
        return _provenAt.Any(IsPending) ? [.. _provenAt.Select(at => IsPending(at) ? at : null)] : [];

        bool IsPending(TimeSpan? at) => at is not null && !(at <= Point?.At) && !(at < notBefore);
    }

    /// <summary>Takes over the result of the member that collects the reports.</summary>
    public void Follow(LinkProgress collector, ClockShift shift)
    {
        (Point, NeedsProofAfter) = (RecoveryPoint.Later(Point, collector.Sent, shift), collector.NeedsProofAfter + shift.Max);
        NoteProofs(collector, shift);
    }

    /// <param name="members">The nodes that may have acknowledged writes. A silent one holds the point back.</param>
    /// <param name="wallOffsetMs">The cluster's time less the monotonic clock.</param>
    public void Collect(IReadOnlyList<(LinkProgress Of, ClockShift Shift)> reports, int members, long wallOffsetMs)
    {
        foreach (var (report, shift) in reports)
        {
            Point = RecoveryPoint.Later(Point, report.Sent, shift);
            NoteProofs(report, shift);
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

    private void NoteProofs(LinkProgress report, ClockShift shift)
    {
        if (report.Gathered is { } gathering) Note(gathering with { Start = gathering.Start + shift.Min });
        for (var p = 0; p < partitions && report.ProvenAt.Length == partitions; p++) Note(p, report.ProvenAt[p] + shift.Min);
        if (report.Proof is not { } proof || proof.Start + shift.Min <= Point?.At) return;
        for (var p = 0; p < partitions; p++)
            if (proof.Partitions.Contains(p)) Note(p, proof.Start + shift.Min);
    }
}
