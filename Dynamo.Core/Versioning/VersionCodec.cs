using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>The binary form of contexts, version sets and records: on the wire, in the store, and for digests.</summary>
internal static class VersionCodec
{
    private const int StoreBytes = 8;

    [ThreadStatic]
    private static ByteWriter? t_scratch;

    [Flags]
    internal enum SiblingFlags : byte
    {
        None = 0,
        Tombstone = 1,
        HasWriteId = 2,
        HasTimestamp = 4,
        HasExpiry = 8,
        Typed = 16,
        All = 31,
    }

    public static void Write(ByteWriter to, CausalContext context) => Write(to, context, []);

    internal static void Write(ByteWriter to, CausalContext context, ImmutableArray<Dot> extraEntries)
    {
        WriteDots(to, context.Vector.AddRange(extraEntries));
        to.Varint((ulong)context.Cloud.Length);
        foreach (var run in context.Cloud)
        {
            Write(to, new Dot(run.Tenure, run.First));
            to.Count(run.Last - run.First);
        }
    }

    public static CausalContext ReadContext(ref ByteReader from) => ReadContext(ref from, ReadDots(ref from));

    internal static CausalContext ReadContext(ref ByteReader from, out ImmutableArray<UpdateLog.Entry> unsettled)
    {
        var vector = ReadDots(ref from);
        var context = ReadContext(ref from, vector);
        unsettled = UnsettledUpdates.Decode(context, vector);
        return context;
    }

    private static CausalContext ReadContext(ref ByteReader from, ImmutableArray<Dot> vector)
    {
        var runs = from.ListLength(StoreBytes + 3);
        if (runs == 0) return CausalContext.OfSorted(vector, []);
        var cloud = new DotRun[runs];
        for (var i = 0; i < cloud.Length; i++)
        {
            var (first, more) = (ReadDot(ref from), from.Count());
            if (first.Count < 1 || more > long.MaxValue - first.Count) throw new MalformedBytesException("an impossible run of dots");
            cloud[i] = new DotRun(first.Tenure, first.Count, first.Count + more);
        }
        return CausalContext.Of(vector, cloud);
    }

    public static void Write(ByteWriter to, VersionSet set)
    {
        Write(to, set.Clock, ContentEntries.Of(set));
        to.Varint((ulong)set.Siblings.Length);
        foreach (var sibling in set.Siblings) Write(to, sibling);
    }

    public static VersionSet ReadVersionSet(ref ByteReader from)
    {
        var vector = ReadDots(ref from);
        var contents = ByteReader.OfLent(ContentEntries.Take(ref vector));
        var clock = ReadContext(ref from, vector);
        var siblings = new Sibling[from.ListLength(StoreBytes)];
        for (var i = 0; i < siblings.Length; i++)
        {
            siblings[i] = ReadSibling(ref from);
            if (!contents.AtEnd) siblings[i] = siblings[i] with { Content = ContentHeaders.Read(ref contents) };
            if (!clock.Covers(siblings[i].Dot)) throw new MalformedBytesException("a sibling that its own clock has not seen");
        }
        return new VersionSet(clock, ImmutableCollectionsMarshal.AsImmutableArray(siblings))
        {
            Updates = UpdateLog.Read(ref contents, clock),
        };
    }

    public static void Write(ByteWriter to, Record record)
    {
        var before = to.Length;
        to.Count(record.TenureStart);
        Write(to, record.Versions);
        record.EncodedBytes = to.Length - before;
    }

    public static Record ReadRecord(ref ByteReader from) => ReadRecord(ref from, digest: 0);

    /// <param name="digest">That of the record, which was kept with it.</param>
    public static Record ReadRecord(ref ByteReader from, ulong digest)
    {
        var before = from.Left;
        var record = new Record(from.Count(), ReadVersionSet(ref from)) { KeptDigest = digest };
        record.EncodedBytes = before - from.Left;
        return record;
    }

    /// <summary>
    /// XXH3 over the key, the clock and the siblings' dots. Dots name writes, so equal digests mean equal sets; digest
    /// reads and hash trees compare these instead of values.
    /// </summary>
    public static ulong Digest(StorageKey key, VersionSet set)
    {
        if (set.IsEmpty) return 0;
        var writer = Scratch();
        writer.Bytes(key.Encoded);
        Write(writer, set.Clock);
        foreach (var sibling in set.Siblings) Write(writer, sibling.Dot);
        return XxHash3.HashToUInt64(writer.Written);
    }

    /// <summary>
    /// Hashes which siblings have an expiry and still live; 0: none. The set's digest does not change with a burial.
    /// </summary>
    public static ulong LivenessDigest(VersionSet set, long nowMs)
    {
        var siblings = set.Siblings;
        var writer = Scratch();
        foreach (var sibling in siblings)
            if (sibling.ExpiresMs != 0 && sibling.IsLive(nowMs)) Write(writer, sibling.Dot);
        return writer.Length == 0 ? 0 : XxHash3.HashToUInt64(writer.Written);
    }

    /// <summary>An empty writer, for this thread and until the next call.</summary>
    internal static ByteWriter Scratch()
    {
        var writer = t_scratch ??= new ByteWriter(256);
        writer.Clear();
        return writer;
    }

    private static void WriteDots(ByteWriter to, ImmutableArray<Dot> dots)
    {
        to.Varint((ulong)dots.Length);
        foreach (var dot in dots) Write(to, dot);
    }

    private static ImmutableArray<Dot> ReadDots(ref ByteReader from)
    {
        var length = from.ListLength(StoreBytes + 2);
        if (length == 0) return [];
        var dots = new Dot[length];
        for (var i = 0; i < length; i++) dots[i] = ReadDot(ref from);
        return ImmutableCollectionsMarshal.AsImmutableArray(dots);
    }

    public static void Write(ByteWriter to, Dot dot)
    {
        to.Fixed64(dot.Tenure.Store.Value);
        to.Count(dot.Tenure.Start);
        to.Count(dot.Count);
    }

    public static Dot ReadDot(ref ByteReader from) => new(new Tenure(new StoreId(from.Fixed64()), from.Count()), from.Count());

    private static void Write(ByteWriter to, Sibling sibling)
    {
        var flags = (sibling.IsTombstone ? SiblingFlags.Tombstone : SiblingFlags.None)
            | (sibling.WriteId != 0 ? SiblingFlags.HasWriteId : SiblingFlags.None)
            | (sibling.TimestampMs != 0 ? SiblingFlags.HasTimestamp : SiblingFlags.None)
            | (sibling.ExpiresMs != 0 ? SiblingFlags.HasExpiry : SiblingFlags.None)
            | (sibling.IsTyped ? SiblingFlags.Typed : SiblingFlags.None);
        to.Byte((byte)flags);
        Write(to, sibling.Dot);
        if (sibling.WriteId != 0) to.Fixed64(sibling.WriteId);
        if (sibling.TimestampMs != 0) to.Fixed64((ulong)sibling.TimestampMs);
        if (sibling.ExpiresMs != 0) to.Fixed64((ulong)sibling.ExpiresMs);
        if (!sibling.IsTombstone) to.Value(sibling.Value);
    }

    private static Sibling ReadSibling(ref ByteReader from)
    {
        var flags = (SiblingFlags)from.Byte();
        if (flags > SiblingFlags.All) throw new MalformedBytesException($"unknown sibling flags {(byte)flags}");
        var dot = ReadDot(ref from);
        var writeId = flags.HasFlag(SiblingFlags.HasWriteId) ? from.Fixed64() : 0;
        var timestampMs = flags.HasFlag(SiblingFlags.HasTimestamp) ? (long)from.Fixed64() : 0;
        var expiresMs = flags.HasFlag(SiblingFlags.HasExpiry) ? (long)from.Fixed64() : 0;
        var isTombstone = flags.HasFlag(SiblingFlags.Tombstone);
        var value = isTombstone ? default : from.KeptBytes();
        return new Sibling(dot, value, isTombstone, writeId, timestampMs, expiresMs, flags.HasFlag(SiblingFlags.Typed));
    }
}
