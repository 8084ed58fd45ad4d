using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>What a row says of its record.</summary>
/// <param name="IsServed">False: the row is empty, because equal digests do not decide the record, or it is too large.</param>
/// <param name="ValueBytes">Of all siblings.</param>
internal readonly record struct WrittenRow(bool IsServed, bool IsLive, long ValueBytes, int Siblings);

/// <summary>
/// Writes stored records as the rows of a page. A row is the reply that a get would give if its quorum held this very
/// record. A plain record becomes no object on the way.
/// </summary>
/// <param name="NowMs">The time by which values expire.</param>
/// <param name="Answered">The number of replicas that will have confirmed the page.</param>
internal sealed record RowWriter(ContextToken Tokens, long NowMs, int Answered)
{
    /// <summary>Every later read meets one of those replicas.</summary>
    public bool AreUpdatesSettled { get; init; }

    /// <inheritdoc cref="GetReply.IsSettled"/>
    public bool IsSettled { get; init; }

    /// <inheritdoc cref="GetRequest.IsContextOnly"/>
    public bool IsContextOnly { get; init; }

    /// <summary>Writes a row that leaves its key to a get.</summary>
    public static void WriteEmpty(ByteWriter to) => to.Bool(false);

    /// <inheritdoc cref="Write(ByteWriter, StorageKey, EncodedRecord, Span{byte})" path="/param"/>
    public static bool IsLive(EncodedRecord stored, long nowMs, Span<byte> content)
    {
        if (stored.Bytes.IsEmpty) return false;
        if (PlainRecord.TryRead(stored.Bytes, content, out var plain)) return plain.IsLive(nowMs);
        var from = ByteReader.OfLent(stored.Bytes);
        return !VersionCodec.ReadRecord(ref from).Versions.IsGone(nowMs);
    }

    /// <param name="content">Scratch space of <see cref="PlainRecord.MaxContentBytes"/>.</param>
    public WrittenRow Write(ByteWriter to, StorageKey key, EncodedRecord stored, Span<byte> content)
    {
        var fits = IsContextOnly || stored.Bytes.Length <= ItemMerge.MaxBytes;
        if (stored.Bytes.IsEmpty) return Write(to, key, VersionSet.Empty, fits);
        if (!PlainRecord.TryRead(stored.Bytes, content, out var plain) || !plain.IsLive(NowMs))
        {
            var from = ByteReader.OfLent(stored.Bytes);
            return Write(to, key, VersionCodec.ReadRecord(ref from).Versions, fits);
        }
        to.Bool(fits);
        if (fits) ReplyCodec.WriteGot(to, plain, Tokens.Seal(plain, key), this);
        return new(fits, IsLive: true, plain.Value.Length, Siblings: 1);
    }

    private WrittenRow Write(ByteWriter to, StorageKey key, VersionSet set, bool fits)
    {
        var isServed = fits && set.IsKnownByDigest && !set.HasProposal();
        to.Bool(isServed);
        if (isServed) ReplyCodec.WriteReply(to, GotOf(key, set));
        return new(isServed, !set.IsGone(NowMs), set.ValueBytes, set.Siblings.Length);
    }

    private GetReply GotOf(StorageKey key, VersionSet set)
    {
        var got = GetReply.Of(key, new(set, Answered), AreUpdatesSettled, Tokens, NowMs);
        if (IsContextOnly) return new(0, [], got.Context, Answered);
        return IsSettled ? got with { IsSettled = true } : got;
    }
}
