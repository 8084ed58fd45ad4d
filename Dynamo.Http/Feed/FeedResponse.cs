using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Client.Paging;
using Dynamo.Http.Access;
using Dynamo.Http.Answers;
using Dynamo.Http.Batches;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Memory;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Feed;

/// <summary>
/// One stream of changes. It holds one page at a time, so a slow reader slows only its own stream. To free its duplicate
/// filter, it reopens the feed at its cursor, which can only repeat events.
/// </summary>
/// <param name="isEvents">Server-sent events; otherwise NDJSON.</param>
/// <param name="lastEventId">The id that a reader of events resumes from, if any.</param>
internal sealed class FeedResponse(
    HttpContext http, DynamoClient client, FeedShare share, RequestSettings settings, bool isEvents, string? lastEventId)
{
    // Entries of the duplicate filter, and the size of one.
    private const int LargeFilter = 20_000;
    private const int SmallFilter = (NodeSizing.StreamBytes - (2 * ConsumerBytes)) / EntryBytes;
    private const int EntryBytes = DynamoWatch.BytesPerRemembered;

    // The objects of an enumeration, and those of one change with its context.
    private const int ConsumerBytes = 8 << 10;
    private const int ChangeBytes = 256;

    private const int WriteBufferBytes = 64 << 10;
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(2);

    private readonly RequestMemory _memory = RequestMemory.Of(http);
    private readonly long _requestBytes = RequestMemory.Of(http).Lease.Bytes;

    // Reserved before the feed is opened. The first page comes promptly.
    private long _firstPageBytes = 1 << 20;

    // Its part of the share's room for large filters.
    private long _extraBytes;

    // The first event repeats the reader's id. By the HTML standard, a first event without an id would clear it.
    private string? _firstId = lastEventId;

    private long HeldBytes => _memory.Lease.Bytes - _requestBytes;

    /// <exception cref="ProblemException">The stream failed before its first page.</exception>
    public async Task SendAsync(DynamoWatch watch, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        // A stopping node lets the reader finish its page, but does not wait for one that stalls.
        using var grace = new CancellationTokenSource();
        await using var cut = grace.Token.Register(http.Abort);
        await using var stop = stopping.Register(() => grace.CancelAfter(StopGrace));
        var credential = Caller.Of(http) is { Rights: not null } confined ? confined.Token.Credential : null;
        if (share.TryEnter(credential, holdsConnection: !HttpProtocol.IsHttp2(http.Request.Protocol)) is { } refusal)
        {
            await Answer.ProblemAsync(http, refusal);
            return;
        }
        try
        {
            for (var next = watch with { MaxRemembered = LargeFilter }; next is not null;)
                next = await FollowAsync(next, ended.Token);
        }
        catch (Exception e) when (ProblemOf(e, stopping) is { } problem)
        {
            // An EventSource shows neither the status nor the body of an error, and does not reconnect after one.
            if (!http.Response.HasStarted && !isEvents) throw new ProblemException(problem);
            TryHold(0);
            await WriteAsync([new FeedLine(Problem: problem)]);
        }
        finally
        {
            share.Leave(credential, _extraBytes);
        }
    }

    /// <returns>How to reopen the feed; null: the stream is complete.</returns>
    private async Task<DynamoWatch?> FollowAsync(DynamoWatch watch, CancellationToken cancellation)
    {
        var (cursor, events, lastEvent) = (watch.From, 0L, Stopwatch.GetTimestamp());
        share.TryResize(ref _extraBytes, 0);
        await AwaitRoomAsync(ConsumerBytes, _firstPageBytes);
        _firstPageBytes = 0;
        await foreach (var page in client.WatchAsync(watch, settings, cancellation))
        {
            // One large write wakes every idle stream. A page without room is dropped, and read again once there is some.
            var pageBytes = BytesOf(page);
            if (!TryHold(pageBytes))
            {
                _firstPageBytes = pageBytes;
                return watch with { From = cursor };
            }
            await WriteAsync(page.Changes.Select(FeedLine.Of).Append(FeedLine.EndOf(page)));
            if (watch.UntilCaughtUp && page.IsCaughtUp) break;

            (cursor, events) = (page.Cursor, events + page.Changes.Count);
            if (page.Changes.Count > 0) lastEvent = Stopwatch.GetTimestamp();
            var filterBytes = EntryBytes * Math.Min(events, watch.MaxRemembered);
            if (NextFilter(watch.MaxRemembered, filterBytes, Stopwatch.GetElapsedTime(lastEvent) > IdleAfter) is { } filter)
                return watch with { From = cursor, MaxRemembered = filter };
            // A busy stream takes turns with the requests that wait. It keeps no reservation: the next change may be far off.
            if (page.Changes.Count > 0) await AwaitRoomAsync(ConsumerBytes + filterBytes, pageBytes);
            TryHold(ConsumerBytes + filterBytes);
        }
        return null;
    }

    /// <summary>An idle stream gives up a large filter. A busy one gets a small filter if the share has no room.</summary>
    /// <returns>The size of the filter to reopen the feed with; null: keep the current one.</returns>
    private int? NextFilter(int filter, long filterBytes, bool isIdle)
    {
        var extraBytes = Math.Max(0, filterBytes - (EntryBytes * SmallFilter));
        if (isIdle && (filter == SmallFilter || extraBytes > 0)) return LargeFilter;
        return extraBytes == _extraBytes || share.TryResize(ref _extraBytes, extraBytes) ? null : SmallFilter;
    }

    /// <summary>Releases all but the kept bytes, and then queues until it holds the wanted ones.</summary>
    /// <exception cref="ProblemException">There was no room in time.</exception>
    private async ValueTask AwaitRoomAsync(long keptBytes, long wantedBytes)
    {
        TryHold(keptBytes);
        if (wantedBytes > HeldBytes) await _memory.ReserveAsync(wantedBytes - HeldBytes);
    }

    private bool TryHold(long bytes)
    {
        if (bytes > HeldBytes) return _memory.Lease.TryAdmit(bytes - HeldBytes);
        _memory.Lease.Release(HeldBytes - bytes);
        return true;
    }

    private Task WriteAsync(IEnumerable<FeedLine> lines)
    {
        if (!http.Response.HasStarted) MediaTypes.BeginStream(http.Response, isEvents ? MediaTypes.Events : MediaTypes.Lines);
        return KeyResults.WriteLinesAsync(http, lines.Select(Encode).ToAsyncEnumerable());
    }

    // Only the end of a page has a new id, so a reader that reconnects gets the whole page again.
    private byte[] Encode(FeedLine line)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(line, HttpJson.Plain.FeedLine);
        if (!isEvents) return json;
        var fields = line.Cursor is not null ? "event: cursor\n" : line.Problem is null ? "" : "event: problem\n";
        if ((line.Cursor ?? _firstId) is { } id) fields += $"id: {id}\n";
        _firstId = null;
        return [.. Encoding.UTF8.GetBytes(fields), .. "data: "u8, .. json, .. "\n"u8];
    }

    /// <returns>Null: the connection is gone, or this program has a fault.</returns>
    private Problem? ProblemOf(Exception e, CancellationToken stopping) =>
        http.RequestAborted.IsCancellationRequested || _memory.Evicted.IsCancellationRequested ? null
        : e is OperationCanceledException && stopping.IsCancellationRequested ? Problem.Of(503, "the node is stopping")
        : Problems.Of(e);

    // The page, the write buffer, and the JSON of one change at a time. Base64 makes a value a third longer.
    private long BytesOf(FeedPage page)
    {
        var (keys, values, largest) = (0L, 0L, 0L);
        foreach (var (key, result) in page.Changes)
        {
            var bytes = ResultSize.Of(result);
            keys += ChangeBytes + key.Bytes.Length + (key.Sort?.Bytes.Length ?? 0);
            (values, largest) = (values + bytes, Math.Max(largest, bytes));
        }
        // An event is a copy of its JSON.
        if (isEvents) largest *= 2;
        return ConsumerBytes + page.HeldBytes + keys + Math.Min(keys + values, WriteBufferBytes) + (largest / 2 * 3);
    }
}
