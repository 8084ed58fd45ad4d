using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class LinkAdminCodec
{
    public static void Write(ByteWriter to, LinkOrder m) => to.Text($"{m.Address}");

    public static LinkOrder ReadLink(ref ByteReader from) => new(LinkStateCodec.ReadAddress(ref from));

    public static void Write(ByteWriter to, ConfirmOrders m)
    {
        to.Text(m.Site);
        to.Bool(m.NeedsAll);
    }

    public static void Write(ByteWriter to, OrdersConfirmed m) => LinkStateCodec.Write(to, m.Links);

    public static OrdersConfirmed ReadConfirmed(ref ByteReader from) => new(LinkStateCodec.Read(ref from));

    public static void Write(ByteWriter to, LinkReport m)
    {
        to.Node(m.Node);
        LinkCodec.WriteTime(to, m.Now);
        to.Bool(m.HasHints);
        LinkStateCodec.Write(to, m.State);
        to.List(m.Links, link => Write(to, link));
    }

    public static LinkReport ReadReport(ref ByteReader from) =>
        new(from.Node(), LinkCodec.ReadTime(ref from), from.Bool(), LinkStateCodec.Read(ref from), from.List(ReadProgress));

    public static void Write(ByteWriter to, SiteReport m)
    {
        Write(to, m.Report);
        SiteState.Write(to, m.Report.Site);
        foreach (var link in m.Report.Links)
        {
            to.Signed(link.SavedSentMs);
            to.Byte((byte)link.Phase.GetValueOrDefault());
            to.Bool(link.IsPeerHeld);
            to.Text(link.Obstacle);
        }
    }

    public static SiteReport ReadSiteReport(ref ByteReader from)
    {
        var report = ReadReport(ref from) with { Site = SiteState.Read(ref from) };
        var links = report.Links.ToArray();
        foreach (ref var link in links.AsSpan())
        {
            link = link with
            {
                SavedSentMs = from.Signed(),
                Phase = from.OneOf<LinkPhase>(),
                IsPeerHeld = from.Bool(),
                Obstacle = from.Text(),
            };
        }
        return new(report with { Links = [.. links] });
    }

    public static void Write(ByteWriter to, ProofsReport m)
    {
        Write(to, m.Report);
        foreach (var link in m.Report.Links)
        {
            to.List(link.ProvenAt, at => to.Optional(at, LinkCodec.WriteTime));
            to.Optional(link.Gathered, WriteGathering);
        }
    }

    public static ProofsReport ReadProofsReport(ref ByteReader from)
    {
        var report = ReadReport(ref from);
        var links = report.Links.ToArray();
        foreach (ref var link in links.AsSpan())
        {
            link = link with
            {
                ProvenAt = from.List((ref at) => at.Optional(LinkCodec.ReadTime)),
                Gathered = from.Optional((ref item) => new FinishedGathering(LinkCodec.ReadTime(ref item), item.Fixed32())),
            };
        }
        return new(report with { Links = [.. links] });
    }

    public static void Write(ByteWriter to, ProofQuery m)
    {
        to.FlaggedCount((int)m.AgeMs, m.Layout != 0);
        to.Optional(m.Excused, (into, node) => into.Node(node));
        if (m.Layout != 0) to.Fixed32(m.Layout);
    }

    public static ProofQuery ReadProofQuery(ref ByteReader from) =>
        new(from.FlaggedCount(out var hasLayout), from.Optional((ref item) => item.Node()))
        {
            Layout = hasLayout ? from.Fixed32() | 1 : 0,
        };

    public static void Write(ByteWriter to, RemoteWait m)
    {
        to.Key(m.Key);
        to.Bytes(m.Context.Span);
        to.Bool(m.NeedsAll);
        to.Count(m.TimeoutMs);
    }

    public static RemoteWait ReadWait(ref ByteReader from) => new(from.Key(), from.Bytes(), from.Bool(), from.Int());

    public static void Write(ByteWriter to, RemoteWaited m)
    {
        to.List(m.Reached, to.Text);
        to.List(m.Missing, to.Text);
    }

    public static RemoteWaited ReadWaited(ref ByteReader from) => new(from.Texts(), from.Texts());

    private static void Write(ByteWriter to, LinkProgress link)
    {
        to.Text(link.Peer);
        to.Fixed64(link.Generation);
        to.Text(link.Failure);
        to.Optional(link.JournalFrom, LinkCodec.WriteTime);
        to.Optional(link.ShippedTo, LinkCodec.WriteTime);
        to.Optional(link.Proof, WriteProof);
        to.Optional(link.NeedsProofAfter, LinkCodec.WriteTime);
        to.Optional(link.Sent, LinkCodec.WritePoint);
        to.Optional(link.Received, LinkCodec.WritePoint);
        to.Signed(link.SavedReceivedMs);
        to.Count(link.BacklogBytes);
        to.Count(link.WireBytes);
    }

    private static LinkProgress ReadProgress(ref ByteReader from) => new(from.Text(), from.Fixed64())
    {
        Failure = from.Text(),
        JournalFrom = from.Optional(LinkCodec.ReadTime),
        ShippedTo = from.Optional(LinkCodec.ReadTime),
        Proof = from.Optional(ReadProof),
        NeedsProofAfter = from.Optional(LinkCodec.ReadTime),
        Sent = from.Optional(LinkCodec.ReadPoint),
        Received = from.Optional(LinkCodec.ReadPoint),
        SavedReceivedMs = from.Signed(),
        BacklogBytes = from.Count(),
        WireBytes = from.Count(),
    };

    private static void WriteGathering(ByteWriter to, FinishedGathering gathering)
    {
        LinkCodec.WriteTime(to, gathering.Start);
        to.Fixed32(gathering.Layout);
    }

    private static void WriteProof(ByteWriter to, Proof proof)
    {
        LinkCodec.WriteTime(to, proof.Start);
        to.List(proof.Partitions.Words, to.Fixed64);
    }

    private static Proof ReadProof(ref ByteReader from) =>
        new(LinkCodec.ReadTime(ref from), PartitionSet.Of(from.List((ref word) => word.Fixed64())));
}
