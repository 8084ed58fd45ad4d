using System.IO.Hashing;
using Dynamo.Core.Buckets;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>The binary format of <see cref="LinkState"/>.</summary>
internal static class LinkStateCodec
{
    public static ulong HashOf(LinkState links)
    {
        var to = new ByteWriter();
        Write(to, links);
        return XxHash3.HashToUInt64(to.Written);
    }

    /// <summary>
    /// The parts of a state that only nodes get: links, site marks, tagged entries, then moves. Empty if it has none.
    /// </summary>
    public static void WriteTrailer(ByteWriter to, ClusterState state)
    {
        var sections = !state.Entries.IsEmpty ? 3 : !state.Site.IsEmpty ? 2 : !state.Links.IsEmpty ? 1 : 0;
        for (var section = 0; section < sections; section++)
        {
            // A list of moves never begins with 0.
            to.Byte(0);
            if (section == 0) Write(to, state.Links);
            else if (section == 1) SiteState.Write(to, state.Site);
            else to.Append(state.Entries.ToBytes());
        }
        MoveCodec.Write(to, state);
    }

    public static ClusterState ReadTrailerInto(ClusterState state, ref ByteReader from)
    {
        if (from.TrySkip([0])) state = state with { Links = Read(ref from) };
        if (from.TrySkip([0])) state = state with { Site = SiteState.Read(ref from) };
        if (from.TrySkip([0])) state = state with { Entries = TaggedEntries.Read(ref from) };
        return MoveCodec.ReadInto(state, ref from);
    }

    public static void Write(ByteWriter to, SharedOptions options)
    {
        to.Count(options.Version);
        to.Byte((byte)options.Conflicts);
        to.Count(options.TtlMs);
    }

    public static SharedOptions ReadOptions(ref ByteReader from) =>
        new(from.Count(), from.OneOf<ConflictMode>(), from.Count());

    public static void Write(ByteWriter to, LinkState links)
    {
        to.List(links.Datacenters, entry =>
        {
            var (id, status, source, contacts) = entry.Value;
            to.Text(entry.Key);
            to.Count(id);
            to.Byte((byte)status);
            to.Text(source);
            to.Count(contacts.Version);
            to.List(contacts.Items, address => to.Text($"{address}"));
        });
        to.List(links.Buckets, entry =>
        {
            to.Text(entry.Key);
            Write(to, entry.Value);
        });
        to.List(links.Scopes, entry =>
        {
            to.Text(entry.Key);
            to.Count(entry.Value.Version);
            to.List(entry.Value.Items, to.Text);
        });
    }

    public static LinkState Read(ref ByteReader from)
    {
        var links = LinkState.Empty;
        for (var left = from.ListLength(6); left > 0; left--)
        {
            links = links.With(from.Text(), new Datacenter(
                from.Count(), from.OneOf<LinkStatus>(), from.Text(), new(from.Count(), from.List(ReadAddress))));
        }
        for (var left = from.ListLength(4); left > 0; left--)
            links = links.With(from.Text(), ReadOptions(ref from));
        for (var left = from.ListLength(3); left > 0; left--)
            links = links.With(from.Text(), new Revised<string>(from.Count(), from.Texts()));
        return links;
    }

    public static NodeAddress ReadAddress(ref ByteReader from)
    {
        try
        {
            return NodeAddress.Parse(from.Text());
        }
        catch (FormatException e)
        {
            throw new MalformedBytesException(e.Message);
        }
    }
}
