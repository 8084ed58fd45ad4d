using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>The binary format of a state's bucket moves. Clients get the state without them.</summary>
internal static class MoveCodec
{
    /// <summary>Writes nothing if there are no moves. The list must end its message.</summary>
    public static void Write(ByteWriter to, ClusterState state)
    {
        var moves = state.BucketTable.LastMoves;
        if (!moves.IsEmpty) to.Count(moves.Count);
        foreach (var (bucket, move) in moves)
        {
            to.Text(bucket);
            Write(to, move);
        }
    }

    public static ClusterState ReadInto(ClusterState state, ref ByteReader from)
    {
        if (from.AtEnd) return state;
        var left = from.ListLength(5);
        if (left == 0) throw new MalformedBytesException("an empty list of bucket moves");
        for (; left > 0; left--) state = state.With(from.Text(), ReadMove(ref from));
        return state;
    }

    internal static void Write(ByteWriter to, BucketMove move)
    {
        to.Count(move.Generation);
        to.Count(move.N);
        to.Count(move.FormerNs.Count);
        foreach (var n in move.FormerNs) to.Count(n);
        to.Count(move.Reports.Count);
        foreach (var (node, epoch) in move.Reports)
        {
            to.Text(node.Name);
            to.Count(epoch);
        }
    }

    internal static BucketMove ReadMove(ref ByteReader from)
    {
        var move = BucketMove.None with { Generation = from.Count(), N = from.Int() };
        for (var ns = from.ListLength(); ns > 0; ns--) move = move with { FormerNs = move.FormerNs.Add(from.Int()) };
        for (var nodes = from.ListLength(2); nodes > 0; nodes--) move = move.With(new NodeId(from.Text()), from.Count());
        return move;
    }
}
