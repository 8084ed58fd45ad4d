using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Linearizable;

/// <summary>The steps of a round. The numbers are part of the wire format.</summary>
internal enum RoundStep : byte { Read, Promise, Accept, Commit }

/// <summary>A replica's response to a step. The numbers are part of the wire format.</summary>
internal enum VoteKind : byte
{
    /// <summary>The replica is incomplete, has failed to store the step, or has another ring.</summary>
    Abstains,

    /// <summary>The replica has promised a higher ballot.</summary>
    Outbid,

    Counts,

    /// <summary>The vote counts once the replica's set has been read, which did not fit this response.</summary>
    Withheld,

    /// <summary>The replica's disk has no room for a put. On the wire, this is an abstention with a mark.</summary>
    Full,
}

/// <param name="Set">
/// The replica's record, after a read or promise that counts. Null if it has <see cref="StepRequest.KnownDigest"/>.
/// </param>
/// <param name="Promised">The higher ballot, if the step is outbid.</param>
internal sealed record Vote(VoteKind Kind, VersionSet? Set = null, long Promised = 0)
{
    public static readonly Vote Abstention = new(VoteKind.Abstains);
    public static readonly Vote InFavour = new(VoteKind.Counts);
    public static readonly Vote Withheld = new(VoteKind.Withheld);
    public static readonly Vote Full = new(VoteKind.Full);

    /// <summary>In the coordinator's own vote on a promise: the tenure under which the round writes.</summary>
    public Tenure Writer { get; init; }
}

/// <summary>One step of a round, as a replica gets it.</summary>
/// <param name="Set">To merge into the record; empty for a read.</param>
/// <param name="StoresValue">The round is one of a put, which a full disk refuses.</param>
/// <param name="KnownDigest">The coordinator has the record with this digest already.</param>
internal sealed record StepRequest(
    StorageKey Key, RoundStep Step, VersionSet Set, RoundBasis Basis, bool StoresValue, ulong KnownDigest)
{
    /// <summary>The step goes to the coordinator's own store. Never sent to another node.</summary>
    public bool IsOwn { get; init; }

    /// <summary>The vote of a complete replica on a read, or on a promise that it has given.</summary>
    public Vote VoteWith(VersionSet record) =>
        !IsOwn && VersionCodec.Digest(Key, record) == KnownDigest ? Vote.InFavour : new Vote(VoteKind.Counts, record);

    /// <summary>The vote of a complete replica that has stored the step.</summary>
    /// <param name="store">The replica's store.</param>
    public Vote VoteAfter(Applied applied, StoreId store)
    {
        var promised = applied.Versions.Promised();
        // A promise changes the record only if its ballot is the highest, so no ballot is promised twice.
        var isOutbid = Step == RoundStep.Promise ? !applied.IsChange : Step == RoundStep.Accept && promised > Set.Promised();
        if (isOutbid) return new Vote(VoteKind.Outbid, Promised: promised);
        if (Step != RoundStep.Promise) return Vote.InFavour;
        var vote = VoteWith(applied.Versions);
        return IsOwn ? vote with { Writer = Ballots.WriterOf(store, applied.TenureStart) } : vote;
    }
}

/// <summary>Merges a step into a replica's record. The coordinator's own promise also begins its store's tenure.</summary>
internal sealed record StoreStep(StepRequest Request, TimeSpan? Deadline = null) : Mutation(new RecordKey(Request.Key))
{
    public override long Bytes => base.Bytes + Request.Set.ValueBytes;

    public override CausalContext Seen => Request.Set.Clock;

    internal override bool IsVote => true;

    internal override TimeSpan? SpreadsUntil => Deadline;

    public override Applied Apply(Record current, MintingStore store)
    {
        var after = current.Merge(Request.Set);
        var beginsTenure = Request is { IsOwn: true, Step: RoundStep.Promise } && !ReferenceEquals(after, current);
        return new Applied(Key, current, beginsTenure ? after.Begun(store.NextSequence) : after);
    }
}
