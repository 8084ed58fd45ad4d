using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class LinkCodec
{
    // The format has this flag, which is always set.
    private const bool TakesItems = true;

    // Sums of a few such times do not overflow.
    private const long MaxTicks = long.MaxValue / 8;

    public static void Write(ByteWriter to, LinkRequest m)
    {
        to.Text(m.From);
        to.Text(m.To);
        to.Fixed64(m.Seal);
        to.Fixed64(m.LinksHash);
        to.Bytes(m.Body.Span);
    }

    public static LinkRequest ReadRequest(ref ByteReader from) =>
        new(from.Text(), from.Text(), from.Fixed64(), from.Fixed64(), from.Bytes());

    public static void Write(ByteWriter to, SerialQuery m)
    {
        to.Fixed64(m.Pair);
        to.Count(m.Number);
        to.Count(m.Floor);
    }

    public static void Write(ByteWriter to, LinkProfile m)
    {
        to.Text(m.Cluster.Name);
        Write(to, m.Cluster.Settings);
        StateCodec.Write(to, m.Cluster.State);
        LinkStateCodec.Write(to, m.Cluster.State.Links);
        to.List(m.Cluster.InUse, to.Text);
    }

    public static LinkProfile ReadProfile(ref ByteReader from) => new(new ClusterProfile(
        from.Text(), ReadSettings(ref from),
        StateCodec.ReadState(ref from) with { Links = LinkStateCodec.Read(ref from) }, from.Texts()));

    public static void Write(ByteWriter to, LinkHello m)
    {
        LinkStateCodec.Write(to, m.Links);
        to.Bool(m.IsInvitation);
    }

    public static LinkHello ReadHello(ref ByteReader from) => new(LinkStateCodec.Read(ref from), from.Bool());

    public static void Write(ByteWriter to, LinkWelcome m)
    {
        LinkStateCodec.Write(to, m.Links);
        WriteTime(to, m.Now);
        to.Signed(m.WallMs);
        to.Optional(m.Sent, WritePoint);
    }

    public static LinkWelcome ReadWelcome(ref ByteReader from) =>
        new(LinkStateCodec.Read(ref from), ReadTime(ref from), from.Signed(), from.Optional(ReadPoint));

    public static void Write(ByteWriter to, LineageHello m)
    {
        LinkStateCodec.Write(to, m.Links);
        SiteState.Write(to, m.Lineages);
    }

    public static LineageHello ReadLineageHello(ref ByteReader from) =>
        new(LinkStateCodec.Read(ref from), SiteState.Read(ref from));

    public static void Write(ByteWriter to, LineageWelcome m)
    {
        Write(to, (LinkWelcome)m);
        SiteState.Write(to, m.Lineages);
    }

    public static LineageWelcome ReadLineageWelcome(ref ByteReader from)
    {
        var (links, now, wallMs, sent) = ReadWelcome(ref from);
        return new(links, now, wallMs, sent, SiteState.Read(ref from));
    }

    public static void Write(ByteWriter to, SiteQuery m)
    {
        Write(to, m.Facts);
        to.Bool(m.DemandsProof);
    }

    public static SiteQuery ReadQuery(ref ByteReader from) => new(ReadFacts(ref from), from.Bool());

    public static void Write(ByteWriter to, SiteFacts facts)
    {
        Write(to, facts.Settings);
        to.Bool(facts.IsHeld);
        to.Bool(facts.MayBeCopy);
        to.List(facts.Seeding, to.Text);
        to.List(facts.Lost, to.Text);
        to.Text(facts.Refusal);
        to.Text(facts.Obstacle);
        to.Bool(TakesItems);
        to.List(facts.Feeds, entry =>
        {
            to.Text(entry.Bucket);
            to.Count(entry.Feed.Id);
            to.Count(entry.Feed.RetentionMs);
        });
    }

    public static SiteFacts ReadFacts(ref ByteReader from)
    {
        var facts = new SiteFacts(ReadSettings(ref from))
        {
            IsHeld = from.Bool(),
            MayBeCopy = from.Bool(),
            Seeding = from.Texts(),
            Lost = from.Texts(),
            Refusal = from.Text(),
            Obstacle = from.Text(),
        };
        _ = from.Bool();
        return facts with
        {
            Feeds = from.List(3, static (ref entry) => (entry.Text(), new FeedSetting(entry.Count(), entry.Count()))),
        };
    }

    public static void Write(ByteWriter to, LinkSets m)
    {
        to.Byte((byte)m.Purpose);
        to.List(m.Items, item =>
        {
            to.Key(item.Key);
            VersionCodec.Write(to, item.Set);
        });
        to.Fixed64(m.Store.Value);
    }

    public static LinkSets ReadSets(ref ByteReader from) => new(
        from.OneOf<SetsPurpose>(), from.List((ref item) => new KeySet(item.Key(), VersionCodec.ReadVersionSet(ref item))),
        new StoreId(from.Fixed64()));

    public static void Write(ByteWriter to, LinkResults m) => to.List(m.Items, to.Bool);

    public static LinkResults ReadResults(ref ByteReader from) => new(from.List((ref item) => item.Bool()));

    public static void Write(ByteWriter to, LinkTree m)
    {
        to.Text(m.Peer);
        AntiEntropyCodec.Write(to, m.Nodes);
    }

    public static LinkTree ReadTree(ref ByteReader from) => new(from.Text(), AntiEntropyCodec.ReadNodes(ref from));

    public static void Write(ByteWriter to, LinkHashes m)
    {
        to.Fixed64(m.Store.Value);
        to.List(m.Hashes, to.Fixed64);
    }

    public static LinkHashes ReadHashes(ref ByteReader from) =>
        new(new StoreId(from.Fixed64()), from.List((ref item) => item.Fixed64()));

    public static void Write(ByteWriter to, LinkSettle m)
    {
        to.Count(m.Partition);
        to.Fixed64(m.Store.Value);
    }

    public static LinkSettle ReadSettle(ref ByteReader from) => new(from.Int(), new StoreId(from.Fixed64()));

    public static void WriteTime(ByteWriter to, TimeSpan time) => to.Signed(time.Ticks);

    public static TimeSpan ReadTime(ref ByteReader from) => from.Signed() is var ticks and > -MaxTicks and < MaxTicks
        ? new TimeSpan(ticks) : throw new MalformedBytesException("a time is out of range");

    public static void WritePoint(ByteWriter to, RecoveryPoint point)
    {
        WriteTime(to, point.At);
        to.Signed(point.WallMs);
    }

    public static RecoveryPoint ReadPoint(ref ByteReader from) => new(ReadTime(ref from), from.Signed());

    private static void Write(ByteWriter to, ImmutableArray<AgreedSetting> settings) => to.List(settings, setting =>
    {
        to.Text(setting.Key);
        to.Text(setting.Value);
    });

    private static ImmutableArray<AgreedSetting> ReadSettings(ref ByteReader from) =>
        from.List((ref item) => new AgreedSetting(item.Text(), item.Text()));
}
