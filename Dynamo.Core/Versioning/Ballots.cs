using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>
/// Keeps the CASPaxos state of a linearizable key in the key's own version set (docs/decisions/linearizable.md). Two
/// reserved clock entries hold the highest ballots, and the proposal is a sibling. The ordinary merge therefore keeps the
/// highest promise and proposal, and a commit's clock removes the proposal. The rest of the set is its committed part.
/// </summary>
internal static class Ballots
{
    // No store begins a tenure at 0.
    private static readonly Tenure PromisedTenure = new(new StoreId(0xBA11_0701), Start: 0);
    private static readonly Tenure AcceptedTenure = new(new StoreId(0xBA11_0702), Start: 0);

    /// <summary>A ballot is the cluster time in microseconds, or more.</summary>
    public static long At(long timeMs) => timeMs * 1000;

    /// <summary>The time of a ballot, in milliseconds since 1970.</summary>
    public static long TimeOf(long ballot) => ballot / 1000;

    /// <summary>The highest ballot that has begun; 0: none.</summary>
    public static long Promised(this VersionSet set) => set.Clock.CountOf(PromisedTenure);

    /// <summary>The highest ballot that has proposed; 0: none.</summary>
    public static long Accepted(this VersionSet set) => set.Clock.CountOf(AcceptedTenure);

    public static bool IsReserved(Tenure tenure) => tenure == PromisedTenure || tenure == AcceptedTenure;

    public static bool IsProposal(Dot dot) => dot.Tenure == AcceptedTenure;

    public static bool HasProposal(this VersionSet set) => ProposalOf(set) is not null;

    /// <summary>A round has begun, and no commit of that round or a later one has arrived.</summary>
    public static bool IsOpen(this VersionSet set) => set.Promised() > set.Accepted() || set.HasProposal();

    public static CausalContext WithoutBallots(this CausalContext clock)
    {
        if (clock.CountOf(PromisedTenure) == 0) return clock;
        var vector = clock.Vector.RemoveAll(entry => IsReserved(entry.Tenure));
        return CausalContext.OfSorted(vector, clock.Cloud);
    }

    /// <summary>The set without its ballots and proposal: the same object if it has none.</summary>
    public static VersionSet Committed(this VersionSet set)
    {
        if (set.Promised() == 0) return set;
        var siblings = set.Siblings.RemoveAll(sibling => sibling.IsProposal);
        return new VersionSet(set.Clock.WithoutBallots(), siblings) { Updates = set.Updates };
    }

    /// <summary>The committed part merged with the proposal, which may have been chosen.</summary>
    public static VersionSet Latest(this VersionSet set)
    {
        if (ProposalOf(set) is not { } proposal) return set.Committed();
        var encoded = new ByteReader(proposal.Value);
        return set.Committed().Merge(VersionCodec.ReadVersionSet(ref encoded));
    }

    public static VersionSet Promise(long ballot) => new(CausalContext.Of([new Dot(PromisedTenure, ballot)], []), []);

    /// <param name="state">The next committed part.</param>
    public static VersionSet Proposal(long ballot, VersionSet state)
    {
        var encoded = new ByteWriter((int)state.Bytes + 64);
        VersionCodec.Write(encoded, state);
        var dot = new Dot(AcceptedTenure, ballot);
        var proposal = new Sibling(dot, encoded.ToArray(), IsTombstone: false, WriteId: 0, TimestampMs: 0);
        return new VersionSet(BothAt(ballot), [proposal]);
    }

    /// <param name="state">The set that the ballot has chosen.</param>
    public static VersionSet Commit(long ballot, VersionSet state) =>
        new(state.Clock.Join(BothAt(ballot)), state.Siblings) { Updates = state.Updates };

    /// <summary>
    /// The tenure under which a store's rounds write. Their dots are ballots, and must not cover the store's counted dots.
    /// </summary>
    public static Tenure WriterOf(StoreId store, long tenureStart) => new(new StoreId(~store.Value), tenureStart);

    private static CausalContext BothAt(long ballot) =>
        CausalContext.OfSorted([new Dot(PromisedTenure, ballot), new Dot(AcceptedTenure, ballot)], []);

    private static Sibling? ProposalOf(VersionSet set)
    {
        foreach (var sibling in set.Siblings)
            if (sibling.IsProposal) return sibling;
        return null;
    }
}
