using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A page that a coordinator wants from its own store, encoded as the reply to a client's request.</summary>
/// <param name="Size">The most records that it has.</param>
internal closed record PageRead(long RequestId, RowWriter Rows, int Size);

/// <summary>The next items of a query.</summary>
internal sealed record ItemsRead(QueryRequest Request, RowWriter Rows) : PageRead(Request.Id, Rows, Request.PageSize);

/// <summary>The next keys of a listing of one bucket.</summary>
internal sealed record ListRead(long RequestId, RowWriter Rows, KeysRequest Keys, bool HasRecords) : PageRead(RequestId, Rows, Keys.Max);

/// <param name="Keys">Null: the key gets an empty row.</param>
internal sealed record KeysRead(long RequestId, RowWriter Rows, StorageKey?[] Keys) : PageRead(RequestId, Rows, Keys.Length);

/// <summary>Answered by <see cref="OwnPages"/>, in the same order. It never leaves the node.</summary>
internal sealed record PageBatch(ImmutableArray<PageRead> Reads) : StoreRequest;

/// <summary>The result of a <see cref="PageRead"/>.</summary>
internal abstract record OwnPage
{
    /// <summary>The store cannot vouch for the page: see <see cref="ProofVerdict.Abstains"/>.</summary>
    public static readonly OwnPage Refused = new Refusal();

    /// <summary>The page of a query or listing.</summary>
    internal sealed record Claimed(ClientReply Reply, PageClaim Claim) : OwnPage;

    /// <param name="Rows">One for each of the first keys.</param>
    internal sealed record Keys(EncodedReply Reply, List<(ulong Digest, WrittenRow Row)> Rows) : OwnPage;

    private sealed record Refusal : OwnPage;
}

internal sealed record OwnPages(ImmutableArray<OwnPage> Pages);

/// <summary>A batch that the replica has served as far as its records are in memory. A reader serves the null results.</summary>
internal abstract record BegunPages(StoreRequest Request)
{
    /// <summary>Listings have batches of their own, so that their scans delay no get or query.</summary>
    public bool IsOfListings => Request is PageBatch { Reads: [ListRead, ..] } or ProofBatch { Claims: [KeysClaim, ..] };

    internal sealed record Reads(PageBatch Batch, OwnPage?[] Pages) : BegunPages(Batch);

    internal sealed record Proofs(ProofBatch Batch, ProofVerdict?[] Verdicts) : BegunPages(Batch);
}
