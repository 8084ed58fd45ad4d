using System.Collections.Immutable;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>The items that a coordinator has read from its own store, for a witness to confirm.</summary>
/// <param name="Item">Any item of the collection.</param>
/// <param name="Range">The part of the query's range that the page covers.</param>
/// <param name="Names">The coordinator's number of names in that range.</param>
internal sealed record PageClaim(StorageKey Item, SortRange Range, int Names, PageProof Proof);

/// <summary>The claims that gathered for one witness; answered by <see cref="ProofVerdicts"/>, in the same order.</summary>
internal sealed record ProofBatch(ImmutableArray<PageClaim> Claims) : StoreRequest;

internal enum ProofVerdict : byte
{
    Equal = 0,
    Differs = 1,

    /// <summary>The witness is incomplete, is stopping, refuses writes or cannot read its store.</summary>
    Abstains = 2,
}

internal sealed record ProofVerdicts(ImmutableArray<ProofVerdict> Verdicts) : IWireMessage;

internal static class ProofCodec
{
    private const int MinClaimBytes = 32;

    public static void Write(ByteWriter to, ProofBatch m) => to.List(m.Claims, claim =>
    {
        to.PlacedKey(claim.Item);
        ItemsCodec.Write(to, claim.Range);
        to.Count(claim.Names);
        to.Fixed64(claim.Proof.Digests);
        to.Fixed64(claim.Proof.Dead);
    });

    public static ProofBatch ReadBatch(ref ByteReader from) => new(from.List(MinClaimBytes, ReadClaim));

    public static void Write(ByteWriter to, ProofVerdicts m) => to.List(m.Verdicts, verdict => to.Byte((byte)verdict));

    public static ProofVerdicts ReadVerdicts(ref ByteReader from) => new(from.List(1, ReadVerdict));

    private static PageClaim ReadClaim(ref ByteReader from)
    {
        var claim = new PageClaim(
            from.PlacedKey(), ItemsCodec.ReadRange(ref from), from.Int(), new PageProof(from.Fixed64(), from.Fixed64()));
        return claim is { Item.IsItem: true, Names: <= PageMerge.MaxKeys }
            ? claim
            : throw new MalformedBytesException("a claim names no collection, or more items than a page has");
    }

    private static ProofVerdict ReadVerdict(ref ByteReader from) =>
        (ProofVerdict)from.Byte() is var verdict and <= ProofVerdict.Abstains
            ? verdict
            : throw new MalformedBytesException("an unknown verdict on a page");
}
