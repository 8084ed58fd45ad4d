using System.Buffers.Binary;
using System.Collections.Immutable;
using System.IO.Hashing;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Feeds;

/// <summary>All that a consumer needs to resume a feed. Times are the cluster's, in milliseconds since 1970.</summary>
/// <param name="Scope">See <see cref="ScopeOf"/>.</param>
/// <param name="DeadlineMs">Until then the primaries retain every tombstone that the consumer has not read.</param>
/// <param name="StartMs">Members without a position may skip earlier changes; 0: they skip none.</param>
internal sealed record FeedCursor(
    ulong Scope, long FeedId, long DeadlineMs, long StartMs, ImmutableSortedDictionary<NodeId, FeedPosition> Positions)
{
    private const byte Version = 1;
    private const int ChecksumBytes = 4;
    private const int MaxLength = 256 << 10;

    public static ulong ScopeOf(string cluster, string bucket, ReadOnlySpan<byte> prefix)
    {
        var to = new ByteWriter();
        to.Text(cluster);
        to.Text(bucket);
        to.Bytes(prefix);
        return XxHash3.HashToUInt64(to.Written);
    }

    /// <returns>Null: the text is damaged, or is no cursor.</returns>
    public static FeedCursor? Parse(string text)
    {
        try
        {
            var bytes = text.Length > MaxLength ? [] : ContextToken.FromText(text);
            if (bytes is not [Version, _, _, _, _, ..]) return null;
            var body = bytes.AsMemory(..^ChecksumBytes);
            if (BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^ChecksumBytes)) != ChecksumOf(body.Span)) return null;
            var from = new ByteReader(body[1..]);
            var cursor = new FeedCursor(
                from.Fixed64(), from.Count(), from.Count(), from.Count(),
                ImmutableSortedDictionary<NodeId, FeedPosition>.Empty);
            while (!from.AtEnd) cursor = cursor.At(new NodeId(from.Text()), ReadPosition(ref from));
            return cursor;
        }
        catch (Exception e) when (e is MalformedBytesException or BadContextException)
        {
            return null;
        }
    }

    public static void Write(ByteWriter to, FeedPosition position)
    {
        to.Fixed64(position.Index);
        to.Count(position.Commit);
        to.Bool(position.Token != ulong.MaxValue);
        if (position.Token != ulong.MaxValue) to.Fixed64(position.Token);
    }

    public static FeedPosition ReadPosition(ref ByteReader from) =>
        new(from.Fixed64(), from.Count(), from.Bool() ? from.Fixed64() : ulong.MaxValue);

    public FeedPosition? PositionAt(NodeId member) => Positions.TryGetValue(member, out var position) ? position : null;

    public FeedCursor At(NodeId member, FeedPosition position) =>
        this with { Positions = Positions.SetItem(member, position) };

    /// <summary>A cursor of the same scope that is ahead of neither. Of two feeds, the earlier one has expired.</summary>
    public FeedCursor Min(FeedCursor other)
    {
        if (FeedId != other.FeedId) return FeedId < other.FeedId ? this : other;
        var positions = Positions.Clear();
        foreach (var (member, own) in Positions)
        {
            if (other.PositionAt(member) is not { } theirs || theirs.Index != own.Index) continue;
            positions = positions.Add(member, (own.Commit, own.Token).CompareTo((theirs.Commit, theirs.Token)) <= 0 ? own : theirs);
        }
        return new(Scope, FeedId, Math.Min(DeadlineMs, other.DeadlineMs), Math.Min(StartMs, other.StartMs), positions);
    }

    /// <inheritdoc cref="Min(FeedCursor)"/>
    /// <returns>Null: some text is no cursor.</returns>
    public static string? Min(IEnumerable<string> cursors) => cursors.Select(Parse)
        .Aggregate((min, next) => min is null || next is null ? null : min.Min(next))?.ToText();

    public string ToText()
    {
        var to = new ByteWriter();
        to.Byte(Version);
        to.Fixed64(Scope);
        foreach (var number in (ReadOnlySpan<long>)[FeedId, DeadlineMs, StartMs]) to.Count(number);
        foreach (var (member, position) in Positions)
        {
            to.Text(member.Name);
            Write(to, position);
        }
        Span<byte> checksum = stackalloc byte[ChecksumBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, ChecksumOf(to.Written));
        to.Append(checksum);
        return ContextToken.ToText(to.Written);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> body) => Crc32.HashToUInt32(body);
}
