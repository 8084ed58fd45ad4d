using Dynamo.Core.Buckets;

namespace Dynamo.Tests.Checker;

/// <summary>The options that a bucket may have had at each time, and so which quorums must overlap.</summary>
internal sealed class BucketModel(History history, string bucket)
{
    // In seconds.
    private const double ReplicaTimeout = 0.5;
    private const double ReconnectTime = 5;

    private readonly Operation[] _changes =
    [
        .. history.Operations.Where(o => o.Key.Bucket == bucket && o.Verb is Verb.SetTtl or Verb.SetQuorum && o.MayHaveEffect),
    ];

    private readonly Period[] _ringChanges = [.. history.Periods.Where(p => p.Name == History.RingChange)];

    public Tally Tally => history.Tally;

    /// <summary>The TTLs in seconds that a write may have got.</summary>
    public IEnumerable<double> TtlsOf(Operation write)
    {
        var initial = history.Buckets[bucket].TtlMs is var ms and > 0 ? ms / 1000d : double.PositiveInfinity;
        var end = write.IsOk && !MayRepeat(write) ? write.End : double.PositiveInfinity;
        // Other data centres learn a change at any later time.
        var start = _changes.All(change => change.Site == write.Site) ? write.Start : 0;
        return write.Ttl is { } own ? [own] : InForce(Verb.SetTtl, start, end, initial, o => o.Ttl!.Value);
    }

    public bool MayRepeat(Operation write) => Tally.Grants(Excuse.ResentPut, write.MayRepeat);

    public bool UsesChangedTtl(Operation write) =>
        write.Ttl is null && _changes.Any(change => change.Verb == Verb.SetTtl && change.End <= write.Start);

    /// <summary>The write was acknowledged before the read began, and the manual promises that the read sees it.</summary>
    public bool MustSee(Operation read, Operation write)
    {
        if (!write.IsOk || (write.End > read.Start && !read.Follows(write)) || read == write || read.MayBeStale)
            return false;
        var isRemote = write.Site != read.Site;
        if (isRemote && read.Site!.PromiseOf(write, read.Start) is null) return read.IsFinal && !write.Site!.IsLost;
        if (read.IsFinal || read.SharesSession(write)) return true;
        var (r, w, pr, pw) = (read.Quorum.R, read.Quorum.W, read.Quorum.PR, read.Quorum.PW);
        if (read.SpansBuckets) r = Quorums(read.Site, read.Start, read.End).Min(quorum => quorum.R);
        var ns = Ns(read.Site, read.Start, read.End);
        if (read.Verb is Verb.Update or Verb.Retract && r + w <= ns.Max()) (r, pr) = (Math.Min(r, w), Math.Min(pr, pw));
        var asksOnlyPrimaries = read.Verb is Verb.List or Verb.Query || (read.Site?.Nodes ?? history.Nodes) <= ns.Min();
        // While N changes, a read without PR is content with any R of the former and the current primaries.
        var maxN = Ns(read.Site, 0, read.End) is [_, _, ..] all ? all.Max() : 0;
        return Overlap(write, read, asksOnlyPrimaries ? r : pr)
            && !Tally.Grants(Excuse.WeakQuorumInMove, pr == 0 && !read.SpansBuckets
                && Copies(write) + r <= Math.Min(maxN, read.Site?.Nodes ?? history.Nodes));
    }

    /// <summary>In a last-write-wins bucket: the later write's quorum held the earlier write.</summary>
    public bool MustWin(Operation later, Operation earlier) =>
        later.IsOk && earlier.IsOk && earlier.End <= later.Start && later != earlier && later.Site == earlier.Site
        && IsMajority(earlier, Copies(earlier)) && Overlap(earlier, later, Copies(later))
        // The shared replica may have lost the earlier stamp. The clocks decide then.
        && !Tally.Grants(Excuse.LostStamp, later.Start - earlier.End <= history.ClockError
            && history.Losses.Exists(at => earlier.Start <= at && at <= later.End) && MayHaveMissedPrimary(later));

    /// <summary>A majority of the primaries in one data centre held the write at a time.</summary>
    public bool IsOnMajority(Operation write, Site? site, double at) =>
        write.IsOk && write.End <= at && write.Site == site && IsMajority(write, Copies(write)) && SurvivesMoves(write, at)
        && (Ns(site, write.Start, at).Length == 1 || AllKnowQuorum(write, at, at));

    /// <summary>The read of a condition had enough primaries to overlap the bucket's write quorum and its own.</summary>
    public bool ProvesAbsence(Operation put)
    {
        if (Ns(put.Site, 0, put.End) is not [var n] || MeetsRingChange(put.Start, put.End)) return false;
        var primaries = (put.Site?.Nodes ?? history.Nodes) <= n ? put.Quorum.R : put.Quorum.PR;
        return primaries + Quorums(put.Site, 0, put.End).Append(put.Quorum).Min(quorum => quorum.W) > n;
    }

    /// <summary>One store has decided both writes.</summary>
    /// <remarks>A fallback forgets a write once it has handed it off, and so does a store that loses data or its partition.</remarks>
    public bool HaveOneJudge(Operation one, Operation other)
    {
        var (start, end) = (Math.Min(one.Start, other.Start), Math.Max(one.End, other.End));
        return one.CheckedBy is not null && one.CheckedBy == other.CheckedBy && one.Site == other.Site
            && !history.Losses.Exists(at => start <= at && at <= end) && !MeetsRingChange(start, end);
    }

    public bool MeetsRingChange(double from, double to) => _ringChanges.Any(change => change.Overlaps(from, to));

    // The put has waited for a replica's timeout, or a fault may have made a primary refuse it or look down.
    private bool MayHaveMissedPrimary(Operation put) => put.Primaries < Ns(put.Site, put.Start, put.End).Max()
        && (put.End - put.Start >= ReplicaTimeout || history.Periods.Any(fault =>
            fault.Name is not ("Refill" or "ClockJump") && fault.Overlaps(put.Start - ReconnectTime, put.End)));

    private bool Overlap(Operation write, Operation later, int primaries) =>
        write.Site != later.Site ? OverlapsLink(write, later, primaries)
        : SurvivesMoves(write, later.End) && !Tally.Grants(Excuse.TooFewPrimaries, IsOnlyInHints(write, later))
        && (Ns(later.Site, write.Start, later.End) is [var n]
            ? Copies(write) + primaries > n
            : IsMajority(write, Copies(write)) && IsMajority(later, primaries) && AllKnowQuorum(write, later.Start, later.End));

    // Neither the write nor the later request ran while a change of the quorum was still spreading.
    private bool AllKnowQuorum(Operation write, double from, double to) => !Tally.Grants(Excuse.UnreachedNode, _changes.Any(change =>
        change.Verb == Verb.SetQuorum && !Holds(change)
        && ((change.Start <= write.End && write.Start <= change.KnownToAllAt) || (change.Start <= to && from <= change.KnownToAllAt))));

    // Every primary that took the write has lost it since, and its hints may not have been delivered yet.
    private bool IsOnlyInHints(Operation write, Operation later)
    {
        if (Copies(write) >= write.Quorum.W) return false;
        var lost = history.LostStores.FindAll(store =>
            store.Site == write.Site && store.UntilHintsAreDelivered.Overlaps(write.Start, later.End) && store.Keys.Contains(write.Key.Stored));
        return lost.Count >= Math.Max(1, Copies(write)) && lost.Exists(store => later.Start <= store.UntilHintsAreDelivered.End);
    }

    // A link stores a write on W primaries, under the quorum of some moment before the read.
    private bool OverlapsLink(Operation write, Operation later, int primaries) =>
        Quorums(later.Site, write.Start, later.Start).All(quorum => Overlap(
            new Operation(Verb.Put, write.Key)
            {
                Site = later.Site,
                Start = write.Start,
                End = later.Start,
                Quorum = quorum with { PW = quorum.W },
                Primaries = quorum.W,
            },
            later, primaries));

    private QuorumRules QuorumIn(Site? site) => (site?.Buckets ?? history.Buckets)[bucket].Quorum;

    // A receipt names the old owners only. PW also holds for the new ones.
    private int Copies(Operation write) =>
        MeetsRingChange(write.Start, write.End) ? Math.Min(write.Primaries, write.Quorum.PW)
        : IsOnWholeRing(write) ? Math.Max(write.Primaries, Ns(write.Site, write.Start, write.End).Min())
        : write.Primaries;

    // A ring with fewer than N nodes has no replica without such a write, and so neither has the ring that it grows into.
    private bool IsOnWholeRing(Operation write) =>
        write.Primaries >= (write.Site?.Founders ?? history.Founders) && !MeetsRingChange(0, write.End);

    // A transfer may skip owners that are down: fewer than a majority, and fewer than the bucket's W.
    private bool SurvivesMoves(Operation write, double until) =>
        !Tally.Grants(Excuse.RemovedNode, DependsOnRemovedNodes(write, until))
        && !Tally.Grants(Excuse.WeakQuorumInMove, MeetsRingChange(write.Start, until) && !IsMajority(write, Copies(write))
            && Copies(write) < Quorums(write.Site, write.Start, until).Max(quorum => quorum.W));

    // Removed nodes may have held all its copies, or one of them was still serving when the write was made.
    private bool DependsOnRemovedNodes(Operation write, double until)
    {
        var removed = history.RemovedStores.FindAll(store =>
            store.Site == write.Site && store.Removal.Overlaps(write.Start, until) && store.Keys.Contains(write.Key.Stored));
        return removed.Count >= Math.Max(1, Copies(write)) || removed.Exists(store => write.End >= store.Removal.Start);
    }

    private bool IsMajority(Operation of, int primaries) => 2 * primaries > Ns(of.Site, of.Start, of.End).Max();

    private int[] Ns(Site? site, double from, double to) =>
        [.. Quorums(site, from, to).Select(quorum => quorum.N).Distinct()];

    // Quorums are local, and the operator works in one data centre.
    public IEnumerable<QuorumRules> Quorums(Site? site, double from, double to) => _changes.All(change => change.Site == site)
        ? InForce(Verb.SetQuorum, from, to, QuorumIn(site), change => change.Quorum) : [QuorumIn(site)];

    // The value of the last change that held everywhere, and of every change begun since.
    private IEnumerable<T> InForce<T>(Verb verb, double from, double to, T initial, Func<Operation, T> value)
    {
        var changes = Array.FindAll(_changes, change => change.Verb == verb && change.Start <= to);
        var last = Array.FindLastIndex(changes, change => change.End <= from && Holds(change));
        return last < 0 ? changes.Select(value).Append(initial) : changes[last..].Select(value);
    }

    // An earlier command without a response may still arrive.
    private bool Holds(Operation change) =>
        change.Names.Count == 0 && _changes.All(earlier => earlier.IsOk || earlier.Start > change.Start);
}
