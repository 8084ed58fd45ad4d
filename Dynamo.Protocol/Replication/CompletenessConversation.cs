using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks a node where its store may lack writes.</summary>
internal sealed record GapsRequest : IWireMessage
{
    public static readonly GapsRequest Instance = new();
}

/// <param name="HasLosses">The store serves a partition of which no complete replica was left.</param>
internal sealed record GapsReport(StoreId Store, StoreGaps Gaps, bool HasLosses = false) : IWireMessage;

/// <summary>Tells a peer a commit that the sender's store has made, for the peer to remember.</summary>
/// <param name="OpenedAs">The id that the store had on disk when its node started.</param>
internal sealed record CommitNote(NodeId From, StoreId OpenedAs, StoreId Store, long Commit) : IWireMessage;

/// <param name="Commit">The highest that the peer has heard for <see cref="CommitNote.OpenedAs"/>.</param>
internal sealed record CommitNoted(long Commit) : IWireMessage;

internal static class CompletenessCodec
{
    public static void Write(ByteWriter to, GapsReport m)
    {
        var gaps = new ByteWriter();
        m.Gaps.Write(gaps);
        to.Fixed64(m.Store.Value);
        to.Bytes(gaps.Written);
        to.Bool(m.HasLosses);
    }

    public static GapsReport ReadGaps(ref ByteReader from) =>
        new(new StoreId(from.Fixed64()), StoreGaps.Read(new ByteReader(from.Bytes())), from.Bool());

    public static void Write(ByteWriter to, CommitNote m)
    {
        to.Node(m.From);
        to.Fixed64(m.OpenedAs.Value);
        to.Fixed64(m.Store.Value);
        to.Count(m.Commit);
    }

    public static CommitNote ReadNote(ref ByteReader from) =>
        new(from.Node(), new StoreId(from.Fixed64()), new StoreId(from.Fixed64()), from.Count());
}
