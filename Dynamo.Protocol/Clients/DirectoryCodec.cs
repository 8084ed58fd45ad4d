using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class DirectoryCodec
{
    // Fits the smallest frame that a node may have. An administrator asks for the parts of a larger state one by one.
    private const int MaxWholeBytes = 4 << 20;

    public static void Write(ByteWriter to, DirectoryRequest m)
    {
        to.Fixed64(m.KnownHash);
        if (m.WantsMoves) to.Byte(1);
    }

    public static DirectoryRequest ReadRequest(ref ByteReader from) => new(from.Fixed64()) { WantsMoves = from.TrySkip([1]) };

    public static void Write(ByteWriter to, ClusterDirectory m)
    {
        to.Text(m.ClusterName);
        to.Node(m.Node);
        StateCodec.Write(to, m.State);
        to.Fixed64(m.StateHash);
        to.Nodes(m.Unreachable);
        StateCodec.Write(to, m.Defaults);
        to.FlaggedCount(m.Limits.MaxKeyBytes, m.IsInMemory);
        to.FlaggedCount(m.Limits.MaxValueBytes, !m.MovingBuckets.IsEmpty);
        if (!m.MovingBuckets.IsEmpty) to.List(m.MovingBuckets, to.Text);
        if (!m.IsWhole) return;
        var trailer = new ByteWriter();
        trailer.Byte(1);
        SectionCodec.WriteTrailer(trailer, m.State);
        if (to.Length + trailer.Length <= MaxWholeBytes) to.Append(trailer.Written);
    }

    public static ClusterDirectory ReadDirectory(ref ByteReader from)
    {
        var read = new ClusterDirectory(
            from.Text(), from.Node(), StateCodec.ReadState(ref from), from.Fixed64(), from.Nodes(),
            StateCodec.ReadOptions(ref from),
            new RequestLimits(from.FlaggedCount(out var isInMemory), from.FlaggedCount(out var listsMoves)))
        {
            IsInMemory = isInMemory,
            MovingBuckets = listsMoves ? from.Texts() : [],
        };
        return from.TrySkip([1]) ? read with { State = SectionCodec.ReadTrailerInto(read.State, ref from), IsWhole = true }
            : read with { State = read.State with { LacksMoves = true } };
    }

    public static void Write(ByteWriter to, DirectoryUnchanged m) => to.Nodes(m.Unreachable);

    public static DirectoryUnchanged ReadUnchanged(ref ByteReader from) => new(from.Nodes());
}
