using System.Runtime.CompilerServices;
using Dynamo.Client.Paging;
using Dynamo.Client.Proxy;
using Dynamo.Core.Indexes;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    private const int KeysPerPage = PageMerge.MaxKeys;

    // A page waits so long for more keys: of a small bucket it has all, and the caller of a large store hears something soon.
    internal static readonly TimeSpan PageTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Lists the keys of a bucket, each once, page by page, with bounded memory. The order is that of the ring, which is no order to a reader. A key that is
    /// written or deleted meanwhile may be listed or not. R replicas of each partition are asked.
    /// Items are listed too, each with its <see cref="DynamoKey.Sort"/> key.
    /// </summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="prefix">The first bytes of the keys wanted; empty: all keys.</param>
    /// <param name="settings">R, and the timeout of one page.</param>
    /// <param name="cancellation">Ends the listing.</param>
    /// <exception cref="DynamoException">See its derived types. The listing can go on after the last token of <see cref="ListPageAsync"/>.</exception>
    public async IAsyncEnumerable<DynamoKey> ListAsync(
        string bucket, ReadOnlyMemory<byte> prefix = default, RequestSettings? settings = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        CheckListedBucket(bucket);
        var requests = RequestsOf(bucket, prefix, RequestSettings.Unmarked(settings), cancellation);
        for (ListPlace? place = ListPlace.Start; place is { } at;)
        {
            var reply = await requests.ReadAsync(at, KeysPerPage).ConfigureAwait(false);
            foreach (var key in reply.Keys) yield return DynamoKey.OfEncoded(bucket, key.Encoded);
            place = reply.Next;
        }
    }

    /// <summary>One page of a listing; see <see cref="ListAsync"/>.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="prefix">The first bytes of the keys wanted; empty: all keys.</param>
    /// <param name="token">
    /// The previous page's token, or empty for the first page. It is valid for ever and on any node, but only for the
    /// same bucket and prefix.
    /// </param>
    /// <param name="max">From 1 to 1000 keys. A page that would take more than a second to fill has fewer, or none, before the end.</param>
    /// <param name="settings">R, and the timeout of each partition.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">The token is not one of this listing.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<ListPage> ListPageAsync(
        string bucket, ReadOnlyMemory<byte> prefix, string token, int max = KeysPerPage, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        CheckListedBucket(bucket);
        if (max is < 1 or > KeysPerPage) throw new DynamoBadRequestException($"the page size must be between 1 and {KeysPerPage} (got {max})");
        var (keys, began, mayBeStale) = (new List<DynamoKey>(), Now, false);
        var scope = ListToken.ScopeOf(bucket, prefix.Span);
        ListPlace? start = ListToken.PlaceOf(token, scope), place = start;
        var (dead, requests) = (0, RequestsOf(bucket, prefix, settings, cancellation));
        do
        {
            try
            {
                var (left, size) = (max - keys.Count, RequestSize(max - keys.Count, dead));
                var reply = await requests.ReadAsync(place.Value, size).ConfigureAwait(false);
                keys.AddRange(reply.Keys.Take(left).Select(key => DynamoKey.OfEncoded(bucket, key.Encoded)));
                if (reply.Next?.After is not null) dead += Math.Max(0, size - reply.Keys.Length);
                place = reply.Keys.Length > left ? place.Value with { After = reply.Keys[left - 1] } : reply.Next;
                mayBeStale |= reply.MayBeStale;
            }
            catch (DynamoException) when (keys.Count > 0 || place != start)
            {
                // The caller gets these keys now, and the failure with the next page, whose token names the partition.
                break;
            }
        }
        while (place is not null && keys.Count < max && Now - began < PageTime);
        return new ListPage(keys, TokenOf(place, scope)) { MayBeStale = mayBeStale };
    }

    /// <summary>Lists the names of all buckets with a key, in no order. The bucket of index entries is left out.</summary>
    /// <param name="settings">R, and the timeout of one page.</param>
    /// <param name="cancellation">Ends the listing.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async IAsyncEnumerable<string> ListBucketsAsync(RequestSettings? settings = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var met = new HashSet<string>();
        var requests = RequestsOf("", default, RequestSettings.Unmarked(settings), cancellation);
        for (ListPlace? place = ListPlace.Start; place is { } at;)
        {
            var reply = await requests.ReadAsync(at, KeysPerPage).ConfigureAwait(false);
            foreach (var key in reply.Keys)
                if (met.Add(key.Bucket) && key.Bucket != EntriesBucket) yield return key.Bucket;
            place = reply.Next;
        }
    }

    /// <summary>The PR of a request in a bucket, by the client's directory.</summary>
    internal int PROf(string bucket, RequestSettings settings) =>
        settings.PR ?? (Site?.Directory is { } cluster ? cluster.State.OptionsOf(bucket, cluster.Defaults).Quorum.PR : 0);

    internal HashRing Ring => Site?.Directory?.State.Ring.Serving ?? HashRing.None;

    private string? EntriesBucket => Datacenter is { } site ? IndexBucket.Of(site) : null;

    /// <summary>A page of one request, which ends with its partition. The empty bucket stands for all, and may list deleted keys.</summary>
    internal Task<ListPage> ListPartitionAsync(
        string bucket, ReadOnlyMemory<byte> prefix, string token, RequestSettings settings, int max = KeysPerPage) =>
        PartitionReaderOf(bucket, prefix, settings, ListContent.Keys, max)(token);

    /// <summary>Reads such pages by their tokens, one at a time, and asks for the following partitions meanwhile.</summary>
    internal Func<string, Task<ListPage>> PartitionReaderOf(
        string bucket, ReadOnlyMemory<byte> prefix, RequestSettings settings, ListContent content, int max = KeysPerPage)
    {
        var scope = ListToken.ScopeOf(bucket, prefix.Span);
        var requests = new ListAhead(Ring, SendAsync);
        return async token =>
        {
            var reply = await requests.ReadAsync(ListToken.PlaceOf(token, scope), max).ConfigureAwait(false);
            var entries = EntriesBucket;
            var keys = bucket == ""
                ? reply.Keys.Where(key => key.Bucket != entries).Select(DynamoKey.Of)
                : reply.Keys.Select(key => DynamoKey.OfEncoded(bucket, key.Encoded));
            return new ListPage([.. keys], TokenOf(reply.Next, scope))
            {
                Records = [.. reply.Gots.Select(got => got is null ? null : ResultForm.Get.Of(got))],
                ArrivedAt = reply.ArrivedAt,
            };
        };

        async Task<ListReply> SendAsync(ListPlace place, int size)
        {
            var request = new ListRequest(0, place, bucket, prefix, size, settings, 0)
            { SpansBuckets = bucket == "", Content = bucket == "" ? ListContent.Keys : content };
            return await AskAsync(ResultForm.List, request, settings, default).ConfigureAwait(false) with { ArrivedAt = Now };
        }
    }

    /// <summary>
    /// The keys to ask for next. A stale replica lists keys that prove to be deleted, and a small page would cross a run
    /// of those a few keys per request.
    /// </summary>
    /// <param name="left">The keys that the page still lacks.</param>
    /// <param name="dead">The keys that were asked for in vain so far.</param>
    internal static int RequestSize(int left, int dead) => (int)Math.Min(KeysPerPage, left + (16L * dead));

    private ListAhead RequestsOf(string bucket, ReadOnlyMemory<byte> prefix, RequestSettings? settings, CancellationToken cancellation)
    {
        var asked = settings ?? RequestSettings.Default;
        // Requests that were sent ahead outlive even a call that succeeds, so they get a copy of the prefix.
        var start = prefix.ToArray();
        return new(Ring, (place, max) => AskAsync(
            ResultForm.List, new ListRequest(0, place, bucket, start, max, asked, 0) { Stale = asked.Stale }, asked, cancellation));
    }

    private static void CheckListedBucket(string bucket)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new DynamoBadRequestException(reason);
    }

    private static string? TokenOf(ListPlace? next, ulong scope) => next is { } place ? ListToken.Of(place, scope) : null;
}

/// <summary>One page of a listing.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="Next">The token of the next page; null: this is the last one.</param>
public sealed record ListPage(IReadOnlyList<DynamoKey> Keys, string? Next)
{
    /// <summary>A partition of this page missed its quorum: see <see cref="RequestSettings.AllowStale"/>.</summary>
    public bool MayBeStale { get; init; }

    /// <inheritdoc cref="ListReply.Gots"/>
    internal IReadOnlyList<GetResult?> Records { get; init; } = [];

    /// <inheritdoc cref="ListReply.ArrivedAt"/>
    internal TimeSpan ArrivedAt { get; init; }
}
