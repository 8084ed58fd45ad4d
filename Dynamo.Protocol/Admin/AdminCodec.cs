using System.Collections.Immutable;
using Dynamo.Core.Measurement;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class AdminCodec
{
    // The process id has a fixed length: a simulated cluster must not depend on the process that simulates it.
    public static void Write(ByteWriter to, NodeStatus m)
    {
        to.Node(m.Node);
        to.Text(m.Version);
        to.Fixed32((uint)m.ProcessId);
        to.Count(m.UptimeMs);
        to.Text(m.Engine);
        to.Count(m.RingEpoch);
        to.Count(m.Members);
        to.Fixed64(m.StateHash);
        to.Nodes(m.Unreachable);
        to.Count(m.Keys);
        to.Count(m.Bytes);
        to.Count(m.HintsHeld);
        to.Double(m.BackgroundShare);
        to.Double(m.ForegroundP99Ms);
        to.Bool(m.IsDraining);
        to.Fixed64((ulong)m.ClockLeadMs);
        to.Bool(m.IsClockOff);
        to.Text(m.StoreFailure);
        to.Count(m.Warnings.Length);
        foreach (var warning in m.Warnings) to.Text(warning);
        to.Count(m.Requests.Gets);
        to.Count(m.Requests.Puts);
        to.Count(m.Requests.Failed);
        foreach (var count in m.Requests.Latencies) to.Count(count);
        to.Text(m.Http);
    }

    public static NodeStatus ReadStatus(ref ByteReader from)
    {
        var status = new NodeStatus(
            from.Node(), from.Text(), (int)from.Fixed32(), from.Count(), from.Text(), from.Count(), from.Int(), from.Fixed64(),
            from.Nodes(), from.Count(), from.Count(), from.Count(), from.Double(), from.Double(), from.Bool())
        { ClockLeadMs = (long)from.Fixed64(), IsClockOff = from.Bool(), StoreFailure = from.Text() };
        var warnings = from.List(1, static (ref item) => item.Text());
        return (status with { Warnings = warnings, Requests = ReadRequests(ref from), Http = from.Text() }).WithCode();
    }

    private static RequestFigures ReadRequests(ref ByteReader from)
    {
        var (gets, puts, failed) = (from.Count(), from.Count(), from.Count());
        var latencies = ImmutableArray.CreateBuilder<long>(LatencyClasses.BoundsMs.Length);
        while (latencies.Count < latencies.Capacity) latencies.Add(from.Count());
        return new RequestFigures(gets, puts, failed, latencies.MoveToImmutable());
    }

    public static void Write(ByteWriter to, ExplainRequest m) => to.Key(m.Key);

    public static ExplainRequest ReadExplain(ref ByteReader from) => new(from.Key());

    public static void Write(ByteWriter to, KeyReport m)
    {
        to.Node(m.Node);
        to.Text(m.Clock);
        to.Fixed64(m.Digest);
        to.Count(m.Siblings.Length);
        foreach (var sibling in m.Siblings)
        {
            to.Text(sibling.Name);
            to.Bool(sibling.IsTombstone);
            to.Count(sibling.Bytes);
        }
        to.Nodes(m.HintsFor);
        to.Count(m.LastRepairMs + 1);
        to.Byte((byte)m.LastRepair);
    }

    public static KeyReport ReadReport(ref ByteReader from)
    {
        var (node, clock, digest) = (from.Node(), from.Text(), from.Fixed64());
        var siblings = from.List(3, static (ref item) => new SiblingReport(item.Text(), item.Bool(), item.Int()));
        return new KeyReport(node, clock, digest, siblings, from.Nodes(), from.Count() - 1, CauseOf(from.Byte()));
    }

    public static void Write(ByteWriter to, ScanRequest m)
    {
        to.Fixed64(m.First.Value);
        to.Fixed64(m.Last.Value);
        to.MaybeKey(m.After);
        to.Count(m.Max);
    }

    public static ScanRequest ReadScan(ref ByteReader from) => new(new Token(from.Fixed64()), new Token(from.Fixed64()), from.MaybeKey(), from.Int());

    public static void Write(ByteWriter to, ScanPage m)
    {
        AntiEntropyCodec.Write(to, m.Keys);
        to.Bool(m.IsLast);
    }

    public static ScanPage ReadPage(ref ByteReader from) => new(AntiEntropyCodec.ReadDigests(ref from), from.Bool());

    public static void Write(ByteWriter to, BucketSet m)
    {
        to.Text(m.Bucket);
        to.Count(m.Version);
    }

    public static BucketSet ReadBucketSet(ref ByteReader from) => new(from.Text(), from.Count());

    public static void Write(ByteWriter to, AdminRefused m) => to.Text(m.Reason);

    public static AdminRefused ReadRefused(ref ByteReader from) => new AdminRefused(from.Text()).WithCode();

    public static WriteCause CauseOf(byte cause) =>
        cause <= (byte)WriteCause.Link ? (WriteCause)cause : throw new MalformedBytesException($"unknown cause {cause}");
}
