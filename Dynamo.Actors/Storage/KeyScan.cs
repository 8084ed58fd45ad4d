using System.Collections.Immutable;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>Answers a listing's question for the next keys of one partition. It reads no values.</summary>
internal static class KeyScan
{
    /// <summary>Bytes of the keys of one page.</summary>
    public const int MaxBytes = 256 << 10;

    /// <param name="nowMs">The time by which values expire: milliseconds since 1970.</param>
    public static KeysPage Answer(KeysRequest asked, IStorageEngine engine, long nowMs)
    {
        var range = new KeyRange(asked.First, asked.Last, asked.After);
        var max = Math.Clamp(asked.Max, 1, PageMerge.MaxKeys);
        var wantsNames = asked is { Bucket: "", SpansBuckets: false };
        var start = asked.Bucket.Length == 0 ? [] : StorageKey.EncodedStart(asked.Bucket, asked.Prefix.Span);
        if (asked.IsItemsOnly) start = ItemFormat.StartOf(start);
        // One more key tells whether this page is the last.
        var found = wantsNames
            ? engine.ListBuckets(range, nowMs, max + 1)
            : engine.ListKeys(range, start, max + 1, needsSizes: false);
        // Small pages would cross a run of tombstones a few keys per request. The coordinator trims the result.
        if (!wantsNames && found.Count > max && max < PageMerge.MaxKeys && found.Count(k => k.IsLive(nowMs)) <= max / 2)
            return Answer(asked with { Max = PageMerge.MaxKeys }, engine, nowMs);
        var room = new ByteBudget(MaxBytes, max);
        var scanned = found.TakeWhile(k => room.TryTake(k.Key.Encoded.Length + 10))
            .Select(k => new ListedKey(k.Key, k.Digest, k.IsLive(nowMs))).ToImmutableArray();
        var isEnd = scanned.Length == found.Count && !(wantsNames && scanned is [.., { IsLive: false }]);
        var keys = scanned.RemoveAll(k => wantsNames ? !k.IsLive : !k.Key.Key.StartsWith(asked.Prefix.Span));
        return new KeysPage(new ReplicaPage(keys, scanned.IsEmpty ? asked.After : scanned[^1].Key, isEnd));
    }

    /// <summary>The next keys of a bucket that have a value, even an expired one, or a proposal.</summary>
    public static HeldKeys Held(HeldKeysRequest asked, IStorageEngine engine, long nowMs)
    {
        var range = KeyRange.All with { After = asked.After };
        var room = new ByteBudget(MaxBytes);
        var found = engine.ListKeys(range, StorageKey.EncodedStart(asked.Bucket, []), PageMerge.MaxKeys);
        KeySummary[] scanned = [.. found.TakeWhile(summary => room.TryTake(summary.Key.Encoded.Length))];
        var held = scanned.Where(summary => summary.IsLive(nowMs)
            ? asked.Purpose == HeldKeysPurpose.ProveEmpty
            : engine.Summary(summary.Key) is { Digest: not 0, DeletedAt: 0 });
        var isEnd = scanned.Length == found.Count && found.Count < PageMerge.MaxKeys;
        return new HeldKeys([.. held.Select(summary => summary.Key)], isEnd ? null : scanned[^1].Key);
    }

    /// <summary>A record's entry in a <see cref="ScanPage"/>.</summary>
    public static KeyDigest DigestOf(StoredRecord stored, ScanRequest asked, long nowMs)
    {
        var liveness = (asked.Max & ScanRequest.WithLiveness) == 0 ? 0
            : VersionCodec.LivenessDigest(stored.Record.Versions, nowMs);
        return new KeyDigest(stored.Key, stored.Record.Digest(stored.Key) ^ liveness);
    }
}
