using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Gossip;

/// <summary>One entry of a digest: a node's knowledge of a member, hashed to 8 bytes.</summary>
internal readonly record struct MemberMark(NodeId Id, ulong Mark);

/// <summary>A digest of a state: a mark for each part besides the members, and one for each member whose name is in a window.</summary>
/// <param name="After">The window begins after this name; null: with the first.</param>
/// <param name="UpTo">The window ends with this name; null: with the last. Marks of all members rarely fill a message, so it is mostly open.</param>
internal sealed record StateMarks(ImmutableArray<ulong> Parts, ImmutableArray<MemberMark> Members, NodeId? After, NodeId? UpTo)
{
    public bool Covers(NodeId node) => (After is null || node.CompareTo(After.Value) > 0) && (UpTo is null || node.CompareTo(UpTo.Value) <= 0);
}

/// <summary>
/// Push-pull gossip of differences. A round opens with one hash of the whole state; only when the hashes differ does the peer send marks (a
/// few bytes per member), and then each side sends what the other's marks lack. Marks and differences are limited in bytes: later rounds send
/// the rest.
/// </summary>
internal static class GossipDigest
{
    // Bucket options precede the ring, since a node serves as soon as it has a ring. Members follow: who knows one knows the ring.
    private static readonly DigestGroup[] OrderToSend = [DigestGroup.Changes, DigestGroup.Buckets, DigestGroup.Ring];

    /// <summary>
    /// Without the tagged entries, which change with each roll call: clients fetch the directory when this hash changes.
    /// </summary>
    public static ulong HashOf(ClusterState state)
    {
        var writer = new ByteWriter(1024);
        StateCodec.Write(writer, state);
        SectionCodec.WriteTrailer(writer, state with { Entries = TaggedEntries.Empty });
        return Fingerprint.Of(writer);
    }

    /// <param name="maxBytes">The limit for the members' marks; at least one mark is returned.</param>
    public static StateMarks MarksOf(ClusterState state, int maxBytes = int.MaxValue, NodeId? after = null, NodeId? upTo = null)
    {
        var (writer, room) = (new ByteWriter(256), new ByteBudget(maxBytes));
        var window = new StateMarks([.. OrderToSend.Order().Select(group => MarkOf(writer, state, group))], [], after, upTo);
        var marks = ImmutableArray.CreateBuilder<MemberMark>();
        foreach (var (id, member) in state.Members)
        {
            if (!window.Covers(id)) continue;
            if (!room.TryTake(id.Name.Length + 10)) return window with { Members = marks.ToImmutable(), UpTo = marks[^1].Id };
            marks.Add(new MemberMark(id, MarkOf(writer, member)));
        }
        return window with { Members = marks.ToImmutable() };
    }

    /// <summary>The difference to send to a peer with these marks: parts that differ there, and members that differ or are missing there.</summary>
    /// <param name="maxBytes">The limit for the difference in its binary form; a larger part or member goes alone.</param>
    public static ClusterState Difference(ClusterState mine, StateMarks theirs, int maxBytes = int.MaxValue)
    {
        var (writer, room) = (new ByteWriter(1024), new ByteBudget(maxBytes));
        var difference = ClusterState.Empty;
        foreach (var group in OrderToSend)
        {
            if (MarkOf(writer, mine, group) == theirs.Parts.ElementAtOrDefault((int)group)) continue;
            if (!room.TryTake(writer.Length)) return difference;
            difference = Copy(difference, mine, group);
        }
        var marks = new Dictionary<NodeId, ulong>();
        foreach (var mark in theirs.Members) marks[mark.Id] = mark.Mark;
        var members = ImmutableSortedDictionary.CreateBuilder<NodeId, Member>();
        foreach (var (id, member) in mine.Members)
        {
            if (!theirs.Covers(id)) continue;
            var mark = MarkOf(writer, member);
            if (marks.TryGetValue(id, out var known) && known == mark) continue;
            if (!room.TryTake(writer.Length)) break;
            members[id] = member;
        }
        return difference with { Members = members.ToImmutable() };
    }

    private static ClusterState Copy(ClusterState into, ClusterState from, DigestGroup group) =>
        StatePart.All.Aggregate(into, (state, part) => part.Copy(state, from, group));

    private static ulong MarkOf(ByteWriter writer, ClusterState state, DigestGroup group)
    {
        var part = Copy(ClusterState.Empty, state, group);
        writer.Clear();
        StateCodec.Write(writer, part);
        SectionCodec.WriteTrailer(writer, part);
        return Mark(writer.Written);
    }

    private static ulong MarkOf(ByteWriter writer, Member member)
    {
        writer.Clear();
        StateCodec.Write(writer, member);
        return Mark(writer.Written);
    }

    // FNV-1a with a final mix: a message has hundreds of short inputs, for which a cryptographic hash would take most of the time.
    private static ulong Mark(ReadOnlySpan<byte> bytes)
    {
        var mark = 14695981039346656037UL;
        foreach (var b in bytes) mark = (mark ^ b) * 1099511628211UL;
        mark ^= mark >> 32;
        mark *= 0x9E3779B97F4A7C15UL;
        return mark ^ (mark >> 29);
    }
}
