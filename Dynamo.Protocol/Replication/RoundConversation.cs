using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// Steps of rounds for one replica: only reads, or no reads. Answered by <see cref="Votes"/>, in the same order.
/// </summary>
internal sealed record StepBatch(ImmutableArray<StepRequest> Steps) : StoreRequest
{
    /// <summary>A local coordinator, which learns the likely votes before the fsync. Not on the wire.</summary>
    public IActorRef? Notify { get; init; }

    /// <summary>The latest deadline of that coordinator's requests, on the monotonic clock. Not on the wire.</summary>
    public TimeSpan? Deadline { get; init; }
}

internal sealed record Votes(ImmutableArray<Vote> All) : IWireMessage
{
    public static Votes Abstaining(StepBatch batch) => new(ImmutableArray.CreateRange(batch.Steps, _ => Vote.Abstention));
}

/// <summary>
/// Asks a coordinator for <see cref="RegisterOperation.Adopt"/>. Answered by a <see cref="GetReply"/> without values, or by
/// a failed condition. Between processes it is a message of its own, which the role of a client
/// may not send: its set is not sealed.
/// </summary>
internal sealed record AdoptRequest(long Id, StorageKey Key, VersionSet Set, int TimeoutMs, bool IsForwarded = false)
    : ClientRequest(Id, Key, QuorumOverrides.None, TimeoutMs, IsForwarded), IWireMessage
{
    public override string Operation => "adopt";
}

internal static class RoundCodec
{
    // In the place of the higher ballot, which an abstention lacks.
    private const long FullMark = 1;

    public static void Write(ByteWriter to, StepBatch batch) => to.List(batch.Steps, step =>
    {
        to.PlacedKey(step.Key);
        to.Byte((byte)step.Step);
        VersionCodec.Write(to, step.Set);
        to.Count(step.Basis.Epoch);
        to.Fixed64(step.Basis.PlanId);
        to.Count(step.Basis.N);
        to.Bool(step.StoresValue);
        to.Fixed64(step.KnownDigest);
    });

    public static StepBatch ReadSteps(ref ByteReader from)
    {
        var steps = from.List(32, ReadStep);
        return steps.Any(step => step.Step == RoundStep.Read) && steps.Any(step => step.Step != RoundStep.Read)
            ? throw new MalformedBytesException("a batch of steps mixes reads and writes")
            : new StepBatch(steps);
    }

    public static void Write(ByteWriter to, Votes votes) => to.List(votes.All, vote =>
    {
        var isFull = vote.Kind == VoteKind.Full;
        to.Byte((byte)(isFull ? VoteKind.Abstains : vote.Kind));
        to.Nullable(vote.Set, VersionCodec.Write);
        to.Count(isFull ? FullMark : vote.Promised);
    });

    public static Votes ReadVotes(ref ByteReader from) => new(from.List(3, ReadVote));

    public static void Write(ByteWriter to, AdoptRequest request)
    {
        to.Count(request.Id);
        to.Key(request.Key);
        VersionCodec.Write(to, request.Set);
        to.Count(request.TimeoutMs);
        to.Bool(request.IsForwarded);
    }

    public static AdoptRequest ReadAdopt(ref ByteReader from) =>
        new(from.Count(), from.Key(), VersionCodec.ReadVersionSet(ref from), from.Int(), from.Bool());

    private static StepRequest ReadStep(ref ByteReader from)
    {
        var key = from.PlacedKey();
        var step = (RoundStep)from.Byte();
        if (step > RoundStep.Commit) throw new MalformedBytesException($"unknown step {(byte)step}");
        var set = VersionCodec.ReadVersionSet(ref from);
        var basis = new RoundBasis(from.Count(), from.Fixed64(), from.Int());
        if (basis.N is < 1 or > QuorumRules.MaxN) throw new MalformedBytesException($"a round with N = {basis.N}");
        return new StepRequest(key, step, set, basis, from.Bool(), from.Fixed64());
    }

    private static Vote ReadVote(ref ByteReader from)
    {
        var kind = (VoteKind)from.Byte();
        if (kind > VoteKind.Withheld) throw new MalformedBytesException($"unknown vote {(byte)kind}");
        var vote = new Vote(kind, from.Nullable(VersionCodec.ReadVersionSet), from.Count());
        return vote is { Kind: VoteKind.Abstains, Set: null, Promised: FullMark } ? Vote.Full : vote;
    }
}
