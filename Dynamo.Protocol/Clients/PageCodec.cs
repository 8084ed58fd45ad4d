using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>The requests for many keys, after their kind and id. A client's keys are hashed again, and must share a bucket.</summary>
internal static class PageCodec
{
    public static void Write(ByteWriter to, GetPageRequest page)
    {
        to.List(page.Keys, to.Key);
        RequestCodec.Write(to, page.Quorum);
        to.Count(page.TimeoutMs);
        to.Bool(page.IsContextOnly);
    }

    public static GetPageRequest ReadGets(ref ByteReader from, long id)
    {
        var keys = Arrays.New(Count(ref from, GetPageRequest.MaxKeys), out Span<StorageKey> places);
        foreach (ref var place in places) place = InBucket(from.Key(), places[0]);
        return new(id, keys, RequestCodec.ReadQuorum(ref from), from.Int()) { IsContextOnly = from.Bool() };
    }

    public static void Write(ByteWriter to, PutPageRequest page)
    {
        to.List(page.Items, item =>
        {
            to.Key(item.Key);
            to.Bytes(item.Context.Span);
            to.Bytes(item.Value.Span);
            to.Bool(item.IsDelete);
            to.Count(item.TtlMs + 1 ?? 0);
            ContentHeaders.Write(to, item.Content);
        });
        to.Fixed64(page.WriteId);
        RequestCodec.Write(to, page.Quorum);
        to.Count(page.TimeoutMs);
    }

    public static PutPageRequest ReadPuts(ref ByteReader from, long id)
    {
        var items = Arrays.New(Count(ref from, PutPageRequest.MaxItems), out Span<PageItem> places);
        foreach (ref var place in places)
        {
            place = new(InBucket(from.Key(), places[0].Key), from.Bytes(), from.KeptBytes(), from.Bool())
            {
                TtlMs = from.Count() is > 0 and var ttl ? ttl - 1 : null,
                Content = ContentHeaders.Read(ref from),
            };
        }
        return new(id, items, from.Fixed64(), RequestCodec.ReadQuorum(ref from), from.Int());
    }

    private static int Count(ref ByteReader from, int max) => from.ListLength(3) is > 0 and var count && count <= max
        ? count
        : throw new MalformedBytesException($"a page must have 1 to {max} keys");

    /// <param name="first">Default: the key is the first.</param>
    private static StorageKey InBucket(StorageKey key, StorageKey first) =>
        first.Encoded is null || key.BucketName.SequenceEqual(first.BucketName)
            ? key
            : throw new MalformedBytesException("a page has keys of two buckets");
}
