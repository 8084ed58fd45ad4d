using System.Buffers.Binary;
using Dynamo.Core.Wire;
using static Dynamo.Core.Versioning.VersionCodec;

namespace Dynamo.Core.Versioning;

/// <summary>
/// An encoded record that is read in place, because it holds what almost all do: one untyped value, under a clock
/// without ballots or holes, and no update log. <see cref="VersionCodec"/> reads all other records.
/// </summary>
internal readonly ref struct PlainRecord
{
    /// <summary>Room for the longest content headers, with their lengths, in whole <see cref="ContentEntries"/>.</summary>
    public const int MaxContentBytes = 2 * (ContentHeaders.MaxLength + 1 + sizeof(ulong));

    public ReadOnlySpan<byte> Value { get; private init; }

    /// <inheritdoc cref="Sibling.ExpiresMs"/>
    public long ExpiresMs { get; private init; }

    /// <summary>The encoded <see cref="ContentHeaders"/>. Empty: the value has none.</summary>
    public ReadOnlySpan<byte> Content { get; private init; }

    private int DotCount { get; init; }

    private ReadOnlySpan<byte> Dots { get; init; }

    /// <param name="encoded">Not empty.</param>
    /// <param name="content">Receives the content headers: <see cref="MaxContentBytes"/>.</param>
    /// <returns>False: the record is not plain.</returns>
    public static bool TryRead(ReadOnlySpan<byte> encoded, Span<byte> content, out PlainRecord plain)
    {
        plain = default;
        var from = ByteReader.OfLent(encoded);
        _ = from.Count();
        var entries = from.Int();
        var vector = from.Rest;
        var (dotCount, dotBytes, contentBytes) = (0, 0, 0);
        for (var i = 0; i < entries; i++)
        {
            var (tenure, count) = ReadDot(ref from);
            if (count > 0)
            {
                if (Ballots.IsReserved(tenure)) return false;
                dotCount++;
                dotBytes = vector.Length - from.Left;
            }
            else
            {
                if (!BinaryPrimitives.TryWriteUInt64LittleEndian(content[contentBytes..], tenure.Store.Value)) return false;
                contentBytes += sizeof(ulong);
            }
        }
        if (from.Count() != 0 || from.Count() != 1) return false;
        var flags = (SiblingFlags)from.Byte();
        if (flags.HasFlag(SiblingFlags.Tombstone) || flags.HasFlag(SiblingFlags.Typed)) return false;
        if (HeadersIn(content[..contentBytes]) is not { } headerBytes) return false;
        _ = ReadDot(ref from);
        if (flags.HasFlag(SiblingFlags.HasWriteId)) _ = from.Fixed64();
        if (flags.HasFlag(SiblingFlags.HasTimestamp)) _ = from.Fixed64();
        plain = new()
        {
            ExpiresMs = flags.HasFlag(SiblingFlags.HasExpiry) ? (long)from.Fixed64() : 0,
            Value = from.BytesInPlace(),
            Content = content[..headerBytes],
            DotCount = dotCount,
            Dots = vector[..dotBytes],
        };
        return true;
    }

    public bool IsLive(long nowMs) => ExpiresMs == 0 || nowMs < ExpiresMs;

    /// <summary>Writes the clock as <see cref="VersionCodec"/> writes a <see cref="CausalContext"/>.</summary>
    public void WriteClock(ByteWriter to)
    {
        to.Count(DotCount);
        to.Append(Dots);
        to.Count(0);
    }

    /// <returns>The length of the content headers. Null: an update log follows them.</returns>
    private static int? HeadersIn(ReadOnlySpan<byte> payload)
    {
        if (payload.IsEmpty) return 0;
        var from = ByteReader.OfLent(payload);
        _ = from.BytesInPlace();
        _ = from.BytesInPlace();
        return from.Rest.ContainsAnyExcept((byte)0) ? null : payload.Length - from.Left;
    }
}
