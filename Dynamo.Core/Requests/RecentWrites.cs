namespace Dynamo.Core.Requests;

/// <summary>
/// The ids of the last writes begun, and the deliveries of the last ones refused. A request that the network delivers twice must not become another write:
/// the first may have been replaced since, or taken by the node that the client tried next. The second delivery is dropped without an answer: it carries
/// the number of the first, whose answer serves both, and a failure sent for it could overtake that answer.
/// </summary>
internal sealed class RecentWrites
{
    /// <summary>The number of ids of both kinds that are kept.</summary>
    public const int MaxIds = PerLine << LineBits;

    private const int PerLine = 8;
    private const int LineBits = 13;

    // Lines of ids, the latest first. All ids of a write are in one line, so that a request costs one access to memory that is in no cache.
    private readonly ulong[] _ids = new ulong[MaxIds];

    /// <summary>Whether this delivery is a repeat, or the write was begun here.</summary>
    /// <param name="writeId">0: the client gave it none.</param>
    /// <param name="request">The number of the client's attempt.</param>
    public bool IsRepeated(ulong writeId, long request)
    {
        var line = LineOf(writeId);
        return (writeId != 0 && line.Contains(writeId)) || line.Contains(Delivery(writeId, request));
    }

    public void Begun(ulong writeId)
    {
        if (writeId != 0) Add(writeId, writeId);
    }

    /// <summary>Another attempt of the write may come another way and is judged afresh; a repeat of this delivery is not.</summary>
    public void Refused(ulong writeId, long request) => Add(writeId, Delivery(writeId, request));

    /// <summary>As <see cref="Refused"/>: a repeat of this delivery must not be passed on as another one.</summary>
    public void PassedOn(ulong writeId, long request) => Refused(writeId, request);

    /// <summary>The store refused a write that had begun. A relayed attempt must get a response, to try the next node.</summary>
    public void NotStored(ulong writeId, long request)
    {
        LineOf(writeId).Replace(writeId, 0UL);
        Refused(writeId, request);
    }

    private static ulong Delivery(ulong writeId, long request) => writeId ^ Spread((ulong)request + 1);

    private static ulong Spread(ulong value) => value * 0x9E3779B97F4A7C15;

    private Span<ulong> LineOf(ulong writeId) => _ids.AsSpan((int)(Spread(writeId) >> (64 - LineBits)) * PerLine, PerLine);

    private void Add(ulong writeId, ulong id)
    {
        var line = LineOf(writeId);
        if (line.Contains(id)) return;
        line[..^1].CopyTo(line[1..]);
        line[0] = id;
    }
}
