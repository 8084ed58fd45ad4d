using System.Collections.Immutable;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>A page that a coordinator has read from its own store, for a witness to confirm.</summary>
/// <param name="Names">The coordinator's number of names in the range of the page.</param>
internal closed record PageClaim(int Names, PageProof Proof);

/// <summary>The page of a query.</summary>
/// <param name="Item">Any item of the collection.</param>
/// <param name="Range">The part of the query's range that the page covers.</param>
internal sealed record ItemsClaim(StorageKey Item, SortRange Range, int Names, PageProof Proof) : PageClaim(Names, Proof);

/// <summary>The page of a listing.</summary>
/// <param name="Keys">Finds the keys of the page, and one more.</param>
/// <param name="UpTo">The last key that the page covers. Null: it reaches the end of the request's range.</param>
internal sealed record KeysClaim(KeysRequest Keys, StorageKey? UpTo, int Names, PageProof Proof) : PageClaim(Names, Proof);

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
        to.Count(claim.Names);
        to.Fixed64(claim.Proof.Digests);
        to.Fixed64(claim.Proof.Dead);
        to.Bool(claim is KeysClaim);
        switch (claim)
        {
            case KeysClaim listed:
                ReplicaCodec.Write(to, listed.Keys);
                to.Bool(listed.Keys.IsItemsOnly);
                to.MaybeKey(listed.UpTo);
                break;
            case ItemsClaim queried:
                to.PlacedKey(queried.Item);
                ItemsCodec.Write(to, queried.Range);
                break;
        }
    });

    public static ProofBatch ReadBatch(ref ByteReader from) => new(from.List(MinClaimBytes, ReadClaim));

    public static void Write(ByteWriter to, ProofVerdicts m) => to.List(m.Verdicts, verdict => to.Byte((byte)verdict));

    public static ProofVerdicts ReadVerdicts(ref ByteReader from) => new(from.List(1, ReadVerdict));

    private static PageClaim ReadClaim(ref ByteReader from)
    {
        var (names, proof) = (from.Int(), new PageProof(from.Fixed64(), from.Fixed64()));
        PageClaim claim = from.Bool()
            ? new KeysClaim(ReplicaCodec.ReadKeysRequest(ref from) with { IsItemsOnly = from.Bool() }, from.MaybeKey(), names, proof)
            : new ItemsClaim(from.PlacedKey(), ItemsCodec.ReadRange(ref from), names, proof);
        return names <= PageMerge.MaxKeys && claim is ItemsClaim { Item.IsItem: true } or KeysClaim { Keys.Bucket: not "" }
            ? claim
            : throw new MalformedBytesException("a claim names no collection or bucket, or more records than a page has");
    }

    private static ProofVerdict ReadVerdict(ref ByteReader from) =>
        (ProofVerdict)from.Byte() is var verdict and <= ProofVerdict.Abstains
            ? verdict
            : throw new MalformedBytesException("an unknown verdict on a page");
}
