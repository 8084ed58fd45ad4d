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
