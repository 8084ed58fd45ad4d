using System.Runtime.CompilerServices;
using Dynamo.Client.Paging;
using Dynamo.Client.Proxy;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    internal const int ItemsPerPage = 100;
    internal const int MaxPageBytes = 1 << 20;

    // Items that the replicas disagree on are read this many at a time.
    private const int ItemGetsAtOnce = 8;

    // A filter that has dropped so many items of a page reads the next reply while it judges one.
    private const int MinMissesToReadAhead = 500;

    /// <summary>
    /// Reads the items of one collection in the order of their sort keys, page by page, with bounded memory. Each page
    /// needs R primaries. An item that exists throughout is returned once; the items are no snapshot.
    /// </summary>
    /// <param name="query">The collection, and the items wanted.</param>
    /// <param name="settings">R, and the timeout of one page.</param>
    /// <param name="cancellation">Ends the query.</param>
    /// <exception cref="DynamoBadRequestException">
    /// A bound or the limit is invalid, or a bound is not in the encoding of the items: see
    /// <see cref="DynamoQuery.BoundsAreText"/>.
    /// </exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async IAsyncEnumerable<DynamoItem> QueryAsync(
        DynamoQuery query, RequestSettings? settings = null,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        // An enumeration could not mark the items that a stale page lacks.
        var (left, fresh) = (query.Limit, RequestSettings.Unmarked(settings));
        for (var token = ""; token is not null;)
        {
            var next = query with { Limit = Math.Min(left ?? PageMerge.MaxKeys, PageMerge.MaxKeys) };
            (var items, token) = await QueryPageAsync(next, token, fresh, cancellation).ConfigureAwait(false);
            foreach (var item in items) yield return item;
            if ((left -= items.Count) == 0) break;
        }
    }

    /// <summary>One page of <see cref="QueryAsync"/>. It ends early after a second, or at about 1 MiB.</summary>
    /// <param name="query">Its limit is the page size, at most 1000.</param>
    /// <param name="token">The previous page's token, from any node, or empty for the first page.</param>
    /// <param name="settings">R, and the timeout of each request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">A bound, the limit or the token is invalid.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<QueryPage> QueryPageAsync(
        DynamoQuery query, string token = "", RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        ArgumentNullException.ThrowIfNull(token);
        var page = await ReadItemsAsync(query, token, settings, cancellation).ConfigureAwait(false);
        if (token != "" || query.BoundsAreText || !query.HasBounds) return page;
        if (page.Items is [] && (query.IsCount || query.Filter is not null))
        {
            await QueryPageAsync(query with { Limit = 1, IsCount = false, Filter = null }, token, settings, cancellation)
                .ConfigureAwait(false);
            return page;
        }
        // A bound in another encoding may also select nothing.
        var stored = page.Items is [var first, ..]
            ? first.Sort
            : await SortBounds.ReadSampleAsync(this, query, fromEnd: true, settings, cancellation).ConfigureAwait(false);
        SortBounds.Require(query, stored, isDelete: false);
        return page;
    }

    private async Task<QueryPage> ReadItemsAsync(
        DynamoQuery query, string token, RequestSettings? settings, CancellationToken cancellation)
    {
        var (range, max, asked) = (query.ToRange(), query.PageSize(), settings ?? RequestSettings.Default);
        var least = query.LeastItem;
        range = QueryToken.Resume(token, least, range);
        var (items, bytes, mayBeStale, began) = (new List<DynamoItem>(), 0L, false, Now);
        var (isTorn, examined, counted) = (false, 0L, 0L);
        var servedBy = default((NodeId, ulong));
        Task<QueryReply>? ahead = null;
        for (var dead = 0; ; isTorn = true)
        {
            var reply = await (ahead ?? AskItemsAsync(range, RequestSize(max - items.Count, dead))).ConfigureAwait(false);
            var readsAhead = query.Filter is not null && dead >= MinMissesToReadAhead && !reply.ScannedTo.IsEmpty;
            ahead = readsAhead ? AskItemsAsync(range.Past(reply.ScannedTo.Span), KeysPerPage) : null;
            // The thread that completes calls sends that request only when it is done.
            if (readsAhead) await Clock.Yield();
            mayBeStale |= reply.MayBeStale;
            servedBy = reply.ServedBy;
            examined += reply.Tally?.Examined ?? reply.Items.Length;
            counted += reply.Tally?.Counted ?? 0;
            var gets = new Task<DynamoResult<GetResult>>?[reply.Items.Length];
            items.EnsureCapacity(items.Count + reply.Items.Length);
            for (var index = 0; index < gets.Length; index++)
            {
                var (sortKey, agreed) = reply.Items[index];
                if (agreed is null && gets[index] is null) StartGets(reply, gets, index);
                var got = agreed is not null ? ResultForm.Get.Of(agreed)
                    : OrThrow(await gets[index]!.ConfigureAwait(false));
                mayBeStale |= got.MayBeStale;
                var key = KeyOf(sortKey);
                if (!got.IsFound || query.Filter?.Keeps(key, got) is false) dead++;
                else if (query.IsCount) counted++;
                else items.Add(new(key, reply.MayBeStale ? got with { MayBeStale = true } : got));
                isTorn |= !got.IsFound && agreed is null;
                bytes += ResultSize.Of(got);
                // A tally covers its whole reply, so a count cannot end within one.
                if (index < gets.Length - 1 && !query.IsCount && (IsFull() || (agreed is null && IsLate()))) return PageTo(sortKey);
            }
            if (reply.ScannedTo.IsEmpty || IsFull() || IsLate()) return PageTo(reply.ScannedTo);
            range = range.Past(reply.ScannedTo.Span);
        }

        Task<QueryReply> AskItemsAsync(SortRange rest, int size)
        {
            var request = new QueryRequest(0, least, rest, size, asked, 0)
            { Stale = asked.Stale, WantsTally = true, IsCount = query.IsCount };
            return AskAsync(ResultForm.Query, request, asked, cancellation);
        }

        bool IsFull() => items.Count + counted >= max || bytes >= MaxPageBytes;

        bool IsLate() => Now - began >= PageTime;

        DynamoKey KeyOf(ReadOnlyMemory<byte> sortKey) =>
            DynamoKey.OfEncoded(query.Collection.Bucket, [.. least.Collection, .. sortKey.Span]);

        QueryPage PageTo(ReadOnlyMemory<byte> last) =>
            new(items, last.IsEmpty ? null : QueryToken.Of(least, query.Descending, last.Span))
            { MayBeStale = mayBeStale, Examined = examined, Counted = counted, IsTorn = isTorn, ServedBy = servedBy };

        // Fallbacks must not outvote the replica that has listed an item.
        void StartGets(QueryReply reply, Task<DynamoResult<GetResult>>?[] gets, int first)
        {
            var library = asked.Library with { IsQueried = PROf(least.Bucket, asked) == 0, IsBulk = true };
            var primaries = asked with { R = reply.R, PR = reply.R, Library = library };
            var disputed = Enumerable.Range(first, gets.Length - first).Where(i => reply.Items[i].Got is null);
            foreach (var index in disputed.Take(ItemGetsAtOnce))
                gets[index] = TryGetAsync(KeyOf(reply.Items[index].SortKey), primaries, cancellation);
        }

        static GetResult OrThrow(DynamoResult<GetResult> got) => got.Value ?? throw got.Error!;
    }
}
