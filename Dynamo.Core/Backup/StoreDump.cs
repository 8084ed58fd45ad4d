using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Backup;

/// <summary>
/// The stream in which the host program, which has the storage engines, sends a stopped node's store to the CLI. It has a
/// <see cref="DumpHeader"/>, pages of <see cref="BackupItem"/>s, an empty page and a <see cref="DumpSummary"/>, each in a
/// frame. Both programs are of one release, so the stream has no version.
/// </summary>
internal static class StoreDump
{
    /// <summary>The hidden command of the host program that writes the stream.</summary>
    public const string Command = "dump-store";

    public static void WriteFrame(Stream to, ReadOnlySpan<byte> frame)
    {
        to.Write(BitConverter.GetBytes(frame.Length));
        to.Write(frame);
    }

    /// <exception cref="EndOfStreamException">The writer has failed.</exception>
    public static async Task<byte[]> ReadFrameAsync(Stream from, CancellationToken cancellation)
    {
        var length = new byte[sizeof(int)];
        await from.ReadExactlyAsync(length, cancellation);
        var frame = new byte[BitConverter.ToInt32(length)];
        await from.ReadExactlyAsync(frame, cancellation);
        return frame;
    }
}

/// <param name="Records">The records and hints by the store's own counters.</param>
/// <param name="State">The cluster state that the node had saved; empty: none.</param>
/// <param name="Links">The same for its links.</param>
internal sealed record DumpHeader(
    string Cluster, string Node, StoreId Store, long Records, ReadOnlyMemory<byte> State, ReadOnlyMemory<byte> Links)
{
    public static DumpHeader Read(byte[] frame)
    {
        var from = new ByteReader(frame);
        return new(from.Text(), from.Text(), new StoreId(from.Fixed64()), from.Count(), from.Bytes(), from.Bytes());
    }

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Text(Cluster);
        to.Text(Node);
        to.Fixed64(Store.Value);
        to.Count(Records);
        to.Bytes(State.Span);
        to.Bytes(Links.Span);
        return to.ToArray();
    }
}

/// <param name="Records">All that were sent, with the hints and the set-aside records.</param>
/// <param name="Damaged">The records, key ranges and files that could not be read.</param>
/// <param name="Reasons">The first few of those, in words.</param>
internal sealed record DumpSummary(long Records, long Hints, long SetAside, long Damaged, IReadOnlyList<string> Reasons)
{
    public static DumpSummary Read(byte[] frame)
    {
        var from = new ByteReader(frame);
        var reasons = new List<string>();
        var summary = new DumpSummary(from.Count(), from.Count(), from.Count(), from.Count(), reasons);
        while (!from.AtEnd) reasons.Add(from.Text());
        return summary;
    }

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        foreach (var count in (long[])[Records, Hints, SetAside, Damaged]) to.Count(count);
        foreach (var reason in Reasons) to.Text(reason);
        return to.ToArray();
    }
}
