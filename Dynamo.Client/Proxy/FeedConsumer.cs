using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// One enumeration of a feed. It keeps a poll open at each member, and reads the listed keys page by page, so no key is
/// read twice at once. <see cref="FeedProgress"/> makes its decisions.
/// </summary>
internal sealed class FeedConsumer(DynamoWatch watch, FeedMembers members, TimeSpan timeout)
{
    // A page of rows, with keys of a usual length.
    private const int PollBytes = 64 << 10;

    // From this many rows on, a page is read in two requests at once. The member then reads its store for the second while
    // its peer and the consumer work on the first.
    private const int MinRowsToSplit = 64;

    // The cursor moves this often while there are no changes to deliver.
    private static readonly TimeSpan CursorInterval = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<NodeId, Source> _sources = [];
    private readonly RecentEvents _recent = new(watch.MaxRemembered);
    private FeedProgress _progress = null!;
    private (ClusterDirectory? Directory, bool HasNewLayout) _known;
    private TimeSpan _availableAt;
    private TimeSpan _extendedAt;
    private TimeSpan _yieldedAt;

    public async IAsyncEnumerable<FeedPage> RunAsync()
    {
        _progress = new FeedProgress(await new FeedStart(watch, members, timeout).CursorAsync().ConfigureAwait(false));
        _availableAt = _extendedAt = _yieldedAt = members.Now;
        while (true)
        {
            var source = await NextAsync().ConfigureAwait(false);
            if (Accept(source, await source.Poll!.ConfigureAwait(false)) is not { } report) continue;
            for (var left = Unseen(report.Page.Rows); ;)
            {
                if (await ReadAsync(source, left).ConfigureAwait(false) is not var (changes, unread)) break;
                left = unread;
                if (left.IsEmpty) Pass(source, report);
                if (PageOf(changes, isCaughtUp: left.IsEmpty && !AwaitsMinority() && _progress.TryEndRound()) is { } page)
                {
                    yield return page;
                    if (page.IsCaughtUp && watch.UntilCaughtUp) yield break;
                    // The consumer's own time is no outage.
                    _availableAt += members.Now - _yieldedAt;
                }
                if (left.IsEmpty) break;
            }
        }
    }

    /// <summary>Opens the polls that are due, and waits for the response of the member that was served longest ago.</summary>
    private async Task<Source> NextAsync()
    {
        FollowMembers();
        var isAvailable = _progress.IsAvailable;
        if (isAvailable) _availableAt = members.Now;
        else if (members.Now - _availableAt >= timeout && _sources.Values.All(s => s.WasHeard)) throw Outage();
        foreach (var source in _sources.Values.Where(source => source.Poll is null))
        {
            var poll = new FeedPoll(source.Id, watch.Bucket, watch.Prefix, PositionOf(source))
            {
                StartMs = _progress.Cursor.StartMs,
                KnownLayout = _progress.LayoutOf(source.Id)?.Id ?? 0,
                WaitMs = !source.IsIdle ? 0
                    : isAvailable && source.IsBuilt && _progress.Round > 0 ? FeedPoll.MaxWaitMs
                    : (int)FeedStart.RetryPause.TotalMilliseconds,
            };
            (source.Round, source.PolledAt) = (_progress.Round, members.Now);
            source.Poll = PollAsync(poll, isRetry: source.Failure is not null);
        }
        await Task.WhenAny(_sources.Values.Select(source => source.Poll!)).ConfigureAwait(false);
        return _sources.Values.Where(source => source.Poll!.IsCompleted).MinBy(source => source.ServedAt)!;
    }

    // A consumer that stops at its first caught-up page would otherwise get the minority's rows again when it resumes.
    private bool AwaitsMinority() => _progress.Round == 0 && _sources.Values.Any(source =>
        source is { HasEnded: false, Failure: null }
        && (source.Poll is not { IsCompleted: false } || members.Now - source.PolledAt < FeedStart.RetryPause));

    private async Task<IWireMessage?> PollAsync(FeedPoll poll, bool isRetry)
    {
        if (isRetry) await members.PauseAsync(FeedStart.RetryPause).ConfigureAwait(false);
        return await members.PollAsync(poll).ConfigureAwait(false);
    }

    private FeedPosition? PositionOf(Source source) =>
        _progress.Cursor.Positions.TryGetValue(source.Id, out var position) ? position : null;

    // The directory may be older than the members' layouts.
    private void FollowMembers()
    {
        var directory = members.Directory;
        if (ReferenceEquals(directory, _known.Directory) && !_known.HasNewLayout) return;
        _known = (directory, false);
        var state = directory.State;
        foreach (var gone in _sources.Keys.Union(_progress.Cursor.Positions.Keys).Where(state.IsGone).ToArray())
        {
            _sources.Remove(gone);
            _progress.Forget(gone);
        }
        var owners = state.Ring.Owners.Concat(_progress.Layouts.SelectMany(layout => layout.Ring.Owners));
        foreach (var node in owners.Where(node => !state.IsGone(node))) _sources.TryAdd(node, new Source(node));
        if (_sources.Count == 0) throw new DynamoUnavailableException("the cluster has no ring yet");
    }

    /// <returns>Null: the member has failed.</returns>
    private FeedReport? Accept(Source source, IWireMessage? response)
    {
        (source.Poll, source.ServedAt, source.WasHeard) = (null, members.Now, true);
        source.HasOlderFeed = response is FeedPolled older && older.Report.Feed.Id < _progress.Cursor.FeedId;
        if (response is FeedPolled any && _progress.WhyExpired(any.Report) is { } reason) throw Expired(reason);
        if (response is not FeedPolled { Report: var report } polled || source.HasOlderFeed)
        {
            Fail(source, response);
            return null;
        }
        if (polled.Layout is { } layout) _progress.Use(source.Id, layout);
        _known.HasNewLayout |= polled.Layout is not null;
        return report;
    }

    private void Pass(Source source, FeedReport report)
    {
        // Without progress, an immediate poll would only spin.
        (source.IsIdle, source.IsBuilt) = (report.Page.IsEnd || report.Page.To == PositionOf(source), report.IsBuilt);
        (source.Failure, source.HasEnded) = (null, source.HasEnded || source.IsIdle);
        _progress.Passed(source.Id, report, source.Round);
    }

    private void Fail(Source source, IWireMessage? response)
    {
        source.Failure = source.HasOlderFeed ? $"node {source.Id} has not heard of the feed"
            : FeedStart.RefusalIn(response) ?? "";
        source.IsIdle = false;
        _progress.Failed(source.Id);
    }

    // Stores read faster in token order. A key that changed during the scan may be listed twice.
    private ImmutableArray<FeedRow> Unseen(ImmutableArray<FeedRow> rows) =>
        [.. rows.Where(row => !_recent.Has(row)).DistinctBy(row => row.Key).OrderBy(row => row.Key.Token.Value)];

    /// <returns>The new events, and the rows that did not fit the responses; null: the member has failed.</returns>
    private async Task<(List<DynamoChange> Changes, ImmutableArray<FeedRow> Unread)?> ReadAsync(
        Source source, ImmutableArray<FeedRow> rows)
    {
        if (rows.IsEmpty) return ([], []);
        var batches = rows.Chunk(rows.Length < MinRowsToSplit ? rows.Length : (rows.Length + 1) / 2).ToArray();
        var responses = await Task.WhenAll(batches.Select(batch => members.ReadAsync(
            new FeedRead(source.Id, watch.Bucket, [.. batch.Select(row => row.Key)]), timeout))).ConfigureAwait(false);
        if (Array.FindIndex(responses, response => response is not FeedStates) is var failed and >= 0)
        {
            Fail(source, responses[failed]);
            return null;
        }
        var (changes, unread) = (new List<DynamoChange>(rows.Length), ImmutableArray.CreateBuilder<FeedRow>());
        foreach (var (batch, read) in batches.Zip(responses.Cast<FeedStates>()))
        {
            foreach (var (row, (state, got)) in batch.Zip(read.States))
                if (_recent.TryAdd(row with { State = state })) changes.Add(new(DynamoKey.Of(row.Key), ResultForm.Get.Of(got)));
            unread.AddRange(batch.AsSpan(read.States.Length));
        }
        return (changes, unread.DrainToImmutable());
    }

    /// <returns>Null: there is nothing to tell yet.</returns>
    private FeedPage? PageOf(List<DynamoChange> changes, bool isCaughtUp)
    {
        var now = members.Now;
        if (isCaughtUp || now - _extendedAt >= CursorInterval)
        {
            _progress.ExtendDeadline();
            _extendedAt = now;
        }
        if (changes.Count == 0 && !isCaughtUp && (now - _yieldedAt < CursorInterval || !_progress.IsAvailable)) return null;
        _yieldedAt = now;
        return new FeedPage(changes, _progress.Cursor.ToText(), isCaughtUp)
        {
            HeldBytes = _recent.Bytes + changes.Sum(change => ResultSize.Of(change.Result))
                + (_sources.Values.Count(source => source is { IsIdle: false, Failure: null }) * PollBytes),
        };
    }

    private DynamoException Outage()
    {
        var failed = _sources.Values.Where(source => source.Failure is not null).ToArray();
        // A feed that no member knows was that of a predecessor, or its order was lost with a disk.
        if (_sources.Values.All(source => source.HasOlderFeed)) return Expired("the cluster does not know its feed");
        var refusal = failed.Select(source => source.Failure).FirstOrDefault(reason => reason != "");
        if (_progress.Shortfall is not var (partition, needed, had) || (failed.Length == _sources.Count && refusal is null))
            return refusal is null ? members.NoAnswer(timeout) : new DynamoUnavailableException(refusal);
        var reason = $"{had} of the {needed} complete primaries that the feed needs for partition {partition} respond";
        return new DynamoQuorumException(refusal is null ? reason : $"{reason}; {refusal}", needed, had);
    }

    private DynamoCursorExpiredException Expired(string reason) =>
        new($"the cursor of bucket {watch.Bucket} has expired, because {reason}: start again at the beginning");

    private sealed class Source(NodeId id)
    {
        public NodeId Id => id;

        /// <summary>Null: the next poll is due.</summary>
        public Task<IWireMessage?>? Poll { get; set; }

        /// <summary>The <see cref="FeedProgress.Round"/> in which the poll was sent.</summary>
        public int Round { get; set; }

        public TimeSpan PolledAt { get; set; }

        public TimeSpan ServedAt { get; set; }

        /// <summary>A poll has ended, with a response or without.</summary>
        public bool WasHeard { get; set; }

        /// <summary>The last page has reached the end of the index, or has made no progress.</summary>
        public bool IsIdle { get; set; }

        /// <summary>Some page has left the member idle.</summary>
        public bool HasEnded { get; set; }

        public bool IsBuilt { get; set; }

        public bool HasOlderFeed { get; set; }

        /// <summary>The reason of the last request's refusal; empty: no response came; null: it succeeded.</summary>
        public string? Failure { get; set; }
    }
}
