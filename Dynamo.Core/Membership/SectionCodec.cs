using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>
/// The codec of a part that <see cref="StateCodec"/> lacks. Nodes and administrators get these sections as a trailer of the
/// state, and a store keeps each under its name.
/// </summary>
internal sealed record SectionCodec(
    string Name, Func<ClusterState, bool> IsEmpty, Action<ByteWriter, ClusterState> Write, SectionCodec.Reader ReadInto)
{
    public const string LinksName = "links", EntriesName = "entries";

    /// <summary>In the order of the trailer.</summary>
    public static readonly SectionCodec[] All =
    [
        new(LinksName, state => state.Links.IsEmpty, (to, state) => LinkStateCodec.Write(to, state.Links),
            (state, ref from) => state with { Links = LinkStateCodec.Read(ref from) }),
        new("site", state => state.Site.IsEmpty, (to, state) => SiteState.Write(to, state.Site),
            (state, ref from) => state with { Site = SiteState.Read(ref from) }),
        new(EntriesName, state => state.Entries.IsEmpty, (to, state) => to.Append(state.Entries.ToBytes()),
            (state, ref from) => state with { Entries = TaggedEntries.Read(ref from) }),
        new("moves", state => state.BucketTable.LastMoves.IsEmpty, MoveCodec.Write, MoveCodec.ReadInto),
    ];

    public delegate ClusterState Reader(ClusterState state, ref ByteReader from);

    /// <summary>A 0 precedes each section but the moves, which never begin with one. Empty sections at the end are left out.</summary>
    public static void WriteTrailer(ByteWriter to, ClusterState state)
    {
        foreach (var section in All[..(Array.FindLastIndex(All[..^1], section => !section.IsEmpty(state)) + 1)])
        {
            to.Byte(0);
            section.Write(to, state);
        }
        All[^1].Write(to, state);
    }

    public static ClusterState ReadTrailerInto(ClusterState state, ref ByteReader from)
    {
        foreach (var section in All[..^1])
            if (from.TrySkip([0])) state = section.ReadInto(state, ref from);
        return All[^1].ReadInto(state, ref from);
    }
}
