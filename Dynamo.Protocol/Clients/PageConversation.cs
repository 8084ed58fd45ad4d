using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>
/// Gets keys of one bucket in one request; answered by <see cref="GetPageReply"/>. The node serves the plain cases, and
/// leaves all others to single gets. Nodes of 0.15.0 reject the request.
/// </summary>
/// <param name="Keys">From 1 to <see cref="MaxKeys"/>.</param>
internal sealed record GetPageRequest(long Id, ImmutableArray<StorageKey> Keys, QuorumOverrides Quorum, int TimeoutMs)
    : ClientRequest(Id, Keys[0], Quorum, TimeoutMs, IsForwarded: false)
{
    public const int MaxKeys = 256;

    /// <summary>The keys of a request end once they have this size.</summary>
    public const int MaxKeyBytes = 128 << 10;

    public override string Operation => "get-page";

    /// <inheritdoc cref="GetRequest.IsContextOnly"/>
    public bool IsContextOnly { get; init; }

    /// <summary>The client has chosen the keys for the first primary of the first one. The flag is not sent.</summary>
    internal bool NeedsFirstPrimary { get; init; }

    internal override int Weight => 1 + (Keys.Length / 16);
}

/// <param name="Gots">For the first keys, as many as fit one reply. Null: the key needs a get.</param>
internal sealed record GetPageReply(long Id, ImmutableArray<GetReply?> Gots) : ClientReply(Id);

/// <summary>A <see cref="QueryReply"/> or <see cref="GetPageReply"/> that a <see cref="RowWriter"/> has encoded.</summary>
internal sealed record EncodedReply(long Id, ReadOnlyMemory<byte> Bytes) : ClientReply(Id);
