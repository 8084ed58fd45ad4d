using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>A record without its values: enough to compare, list, count and unindex it. Default: no record.</summary>
/// <param name="Bytes">The size of key and record.</param>
/// <param name="LiveUntilMs">See <see cref="KeySummary"/>.</param>
/// <param name="ExpiresMs">The earliest expiry of a sibling; 0: none expires.</param>
/// <param name="DeletedAt">The commit that wrote the record, if it holds only tombstones; otherwise 0.</param>
internal readonly record struct SummaryRow(ulong Digest, int Bytes, long LiveUntilMs, long ExpiresMs, long DeletedAt)
{
    /// <summary>The commit under which a feed has indexed the record; 0: none has.</summary>
    public long FeedAt { get; init; }

    /// <summary>
    /// In a record with ballots: the <see cref="FeedRow.State"/> of its committed part, or 0 if that is empty.
    /// </summary>
    public ulong? CommittedState { get; init; }

    public bool Exists => Bytes > 0;

    public CachedDigest Cached => new(Digest, IsLasting: LiveUntilMs == long.MaxValue);

    /// <summary>The record is a tombstone in its bucket's own queue.</summary>
    public bool IsRetained => DeletedAt != 0 && FeedAt != 0;

    /// <param name="record">Has been encoded or decoded, so that its size is known.</param>
    public static SummaryRow Of(StorageKey key, Record record, long commit)
    {
        if (record.Versions.IsEmpty) return default;
        var (liveUntilMs, expiresMs) = (0L, long.MaxValue);
        foreach (var sibling in record.Versions.Siblings)
        {
            if (sibling.IsTombstone || sibling.IsProposal) continue;
            var endMs = sibling.ExpiresMs == 0 ? long.MaxValue : Math.Max(1, sibling.ExpiresMs);
            (liveUntilMs, expiresMs) = (Math.Max(liveUntilMs, endMs), Math.Min(expiresMs, endMs));
        }
        var row = new SummaryRow(
            record.Digest(key), key.Encoded.Length + record.EncodedBytes, liveUntilMs,
            expiresMs == long.MaxValue ? 0 : expiresMs, liveUntilMs == 0 ? commit : 0);
        return record.Versions.Promised() == 0 ? row : row.WithBallots(key, record.Versions);
    }

    public static SummaryRow Read(ReadOnlySpan<byte> row)
    {
        var from = ByteReader.OfLent(row);
        var (digest, bytes, liveUntilMs) = (from.Fixed64(), from.Int(), from.Signed());
        return new SummaryRow(digest, bytes, liveUntilMs < 0 ? long.MaxValue : liveUntilMs, from.Count(), from.Count())
        {
            FeedAt = from.AtEnd ? 0 : from.Count(),
            CommittedState = from.AtEnd ? null : from.Fixed64(),
        };
    }

    public void Write(ByteWriter to)
    {
        to.Fixed64(Digest);
        to.Count(Bytes);
        to.Signed(LiveUntilMs == long.MaxValue ? -1 : LiveUntilMs);
        to.Count(ExpiresMs);
        to.Count(DeletedAt);
        if (FeedAt != 0 || CommittedState is not null) to.Count(FeedAt);
        if (CommittedState is { } state) to.Fixed64(state);
    }

    public KeySummary For(StorageKey key) => new(key, Digest, Bytes, LiveUntilMs);

    // A proposal keeps the record from being reaped, and queues it like an expiry, so that an abandoned round is finished.
    private SummaryRow WithBallots(StorageKey key, VersionSet set)
    {
        var committed = set.Committed();
        var state = committed.IsEmpty ? 0 : FeedRow.StateOf(VersionCodec.Digest(key, committed), ExpiresMs);
        if (!set.HasProposal()) return this with { CommittedState = state };
        var proposedMs = Math.Max(1, Ballots.TimeOf(set.Accepted()));
        var dueMs = ExpiresMs == 0 ? proposedMs : Math.Min(ExpiresMs, proposedMs);
        return this with { CommittedState = state, ExpiresMs = dueMs, DeletedAt = 0 };
    }
}
