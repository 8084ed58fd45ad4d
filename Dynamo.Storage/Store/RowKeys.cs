using System.Buffers.Binary;
using System.Text;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>The keys of all tables (docs/internals/formats.md). Numbers are big-endian, so that they sort.</summary>
internal static class RowKeys
{
    /// <summary>The name index cuts the ring into 4,096 slices, and sorts each slice by bucket and key.</summary>
    public const int SliceShift = 52;

    public const int SliceBytes = 2;

    private const int NumberBytes = 8;

    public static readonly byte[] State = "s"u8.ToArray();
    public static readonly byte[] Gaps = "g"u8.ToArray();
    public static readonly byte[] JournalHead = "w"u8.ToArray();
    public static readonly byte[] Unsynced = "u"u8.ToArray();
    public static readonly byte[] FormerIds = "i"u8.ToArray();
    public static readonly byte[] Items = "t"u8.ToArray();
    public static readonly byte[] SetAsideBytes = "a"u8.ToArray();
    public static readonly byte[] ReplacedBytes = "r"u8.ToArray();
    public static readonly byte[] Feeds = "f"u8.ToArray();
    public static readonly byte[] TreeCheckpoint = "c"u8.ToArray();

    public static byte[] NamedValue(string name) => Encoding.UTF8.GetBytes($"n{name}");

    public static byte[] Bucket(string name) => Encoding.UTF8.GetBytes($"b{name}");

    public static byte[] Collection(StorageKey item) => [(byte)'k', .. item.Collection];

    /// <summary>The name in a key of <see cref="NamedValue"/> or <see cref="Bucket"/>.</summary>
    public static string NameIn(ReadOnlySpan<byte> row) => Encoding.UTF8.GetString(row[1..]);

    public static byte[] Journal(long commit) => Join("j"u8, (ulong)commit, []);

    public static byte[] CheckpointPart(long commit) => Join("p"u8, (ulong)commit, []);

    public static byte[] Writes(long position) => Join("w"u8, (ulong)position, []);

    /// <summary>The number in a key of <see cref="Journal"/> or <see cref="Writes"/>.</summary>
    public static long NumberIn(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadInt64BigEndian(row[1..]);

    public static Table TableOf(NodeId? hintFor) => hintFor is null ? Table.Records : Table.Hints;

    public static byte[] Owner(NodeId? hintFor) => hintFor is { } owner ? Encoding.UTF8.GetBytes($"{owner}\0") : [];

    /// <summary>The key of a record and its summary, or of a hint.</summary>
    public static byte[] Of(RecordKey key) => Join(Owner(key.HintFor), key.Key.Token.Value, key.Key.Encoded);

    /// <param name="row">A token and an encoded key.</param>
    public static StorageKey KeyIn(ReadOnlySpan<byte> row) =>
        StorageKey.FromEncoded(EncodedIn(row), new Token(BinaryPrimitives.ReadUInt64BigEndian(row)));

    /// <inheritdoc cref="KeyIn"/>
    public static ReadOnlySpan<byte> EncodedIn(ReadOnlySpan<byte> row) => row[NumberBytes..];

    /// <summary>The scan bounds of a token range, both ends included, resumed after a key.</summary>
    public static (byte[] From, byte[] To) Range(NodeId? hintFor, Token first, Token last, StorageKey? after)
    {
        var owner = Owner(hintFor);
        var from = after is { } key && key.Token.Value >= first.Value
            ? After(Of(new RecordKey(key, hintFor)))
            : Join(owner, first.Value, []);
        // An encoded key begins with the length of its bucket's name and perhaps a flag, together below 0xff.
        return (from, Join(owner, last.Value, [0xff]));
    }

    public static byte[] Name(int slice, ReadOnlySpan<byte> encoded) => [(byte)(slice >> 8), (byte)slice, .. encoded];

    /// <param name="name">See <see cref="Name"/>.</param>
    /// <param name="token">The value of its row.</param>
    public static StorageKey KeyInName(ReadOnlySpan<byte> name, ReadOnlySpan<byte> token) =>
        StorageKey.FromEncoded(name[SliceBytes..], new Token(BinaryPrimitives.ReadUInt64LittleEndian(token)));

    public static int SliceOfName(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt16BigEndian(name);

    public static int SliceOf(Token token) => (int)(token.Value >> SliceShift);

    /// <summary>The first bytes of a queue's rows in the table Due.</summary>
    public static byte[] Queue(DueKind kind) => [(byte)kind];

    /// <summary>A bucket's feed index is a queue by commit.</summary>
    public static byte[] FeedQueue(string bucket) => [2, .. StorageKey.EncodedStart(bucket, [])];

    /// <summary>The tombstones that a feed retains are queued apart, so that the reaper does not scan past them.</summary>
    public static byte[] RetainedQueue(string bucket) => [3, .. StorageKey.EncodedStart(bucket, [])];

    public static byte[] Due(ReadOnlySpan<byte> queue, long at) => Join(queue, (ulong)at, []);

    public static byte[] Due(ReadOnlySpan<byte> queue, long at, Token token, ReadOnlySpan<byte> encoded = default) =>
        Join(Due(queue, at), token.Value, encoded);

    public static byte[] Due(ReadOnlySpan<byte> queue, DueKey due) => Due(queue, due.At, due.Key.Token, due.Key.Encoded);

    /// <param name="row">Without the first bytes that name its queue.</param>
    public static DueKey DueIn(ReadOnlySpan<byte> row) =>
        new(BinaryPrimitives.ReadInt64BigEndian(row), KeyIn(row[NumberBytes..]));

    /// <summary>The smallest key greater than this one.</summary>
    public static byte[] After(byte[] key) => [.. key, 0];

    /// <summary>The smallest key greater than all keys with this prefix, which has a byte below 0xff.</summary>
    public static byte[] PrefixEnd(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd((byte)0xff).ToArray();
        end[^1]++;
        return end;
    }

    private static byte[] Join(ReadOnlySpan<byte> head, ulong number, ReadOnlySpan<byte> tail)
    {
        var key = new byte[head.Length + NumberBytes + tail.Length];
        head.CopyTo(key);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(head.Length), number);
        tail.CopyTo(key.AsSpan(head.Length + NumberBytes));
        return key;
    }
}
