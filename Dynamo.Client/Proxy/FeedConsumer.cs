using Dynamo.Client.Paging;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// One enumeration of a feed. It keeps a poll open at each member, and reads the listed keys in steps. A step reads
/// different keys from several members, so no key is read twice at once. <see cref="FeedProgress"/> makes its decisions.
/// </summary>
internal sealed class FeedConsumer(DynamoWatch watch, FeedMembers members, TimeSpan timeout)
{
    // A page of rows, with keys of a usual length.
    private const int PollBytes = 64 << 10;

    // The replicas' pages list mostly the same keys. Each reads a part of them, so that their stores work in parallel.
    private const int MaxReadsPerStep = 4;

    // The cursor moves this often while there are no changes to deliver.
    private static readonly TimeSpan CursorInterval = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<NodeId, FeedSource> _sources = [];
    private readonly RecentEvents _recent = new(watch.MaxRemembered);
    private FeedProgress _progress = null!;
    private (ClusterDirectory? Directory, bool HasNewLayout) _known;
    private TimeSpan _availableAt;
    private TimeSpan _extendedAt;
    private TimeSpan _yieldedAt;

    public async IAsyncEnumerable<FeedPage> RunAsync()
    {
        await StartAsync().ConfigureAwait(false);
        // Until its first page, a consumer from the beginning has no copy to discard. One restart cannot loop.
        var mayRestart = watch.From == DynamoWatch.Beginning;
        while (true)
        {
            try
            {
                await PollAsync().ConfigureAwait(false);
            }
            catch (DynamoCursorExpiredException) when (mayRestart)
            {
                mayRestart = false;
                await StartAsync().ConfigureAwait(false);
                continue;
            }
            var changes = await ReadAsync().ConfigureAwait(false);
            var hasPassed = PassReadPages();
            if (changes.Count == 0 && !hasPassed) continue;
            if (PageOf(changes, isCaughtUp: !AwaitsMinority() && _progress.TryEndRound()) is not { } page) continue;
            mayRestart = false;
            yield return page;
            if (page.IsCaughtUp && watch.UntilCaughtUp) yield break;
            // The consumer's own time is no outage.
            _availableAt += members.Now - _yieldedAt;
        }
    }

    private async Task StartAsync()
    {
        var start = await new FeedStart(watch, members, timeout).CursorAsync().ConfigureAwait(false);
        _progress = new FeedProgress(start, watch.NeedsDeletes);
        _availableAt = _extendedAt = _yieldedAt = members.Now;
        _sources.Clear();
        _known = default;
    }

    /// <summary>Opens the polls that are due, and accepts responses. Waits for one if no rows are left to read.</summary>
    private async Task PollAsync()
    {
        FollowMembers();
        var isAvailable = _progress.IsAvailable;
        if (isAvailable) _availableAt = members.Now;
        else if (members.Now - _availableAt >= timeout && _sources.Values.All(HasNothingToDeliver)) throw Outage();
        foreach (var source in _sources.Values.Where(source => source is { Poll: null, Report: null }))
        {
            var waitMs = !source.IsIdle ? 0
                : isAvailable && source is { IsBuilt: true, Ahead: null } && _progress.Round > 0 ? FeedPoll.MaxWaitMs
                : (int)FeedStart.RetryPause.TotalMilliseconds;
            OpenPoll(source, PositionOf(source), waitMs);
        }
        if (_sources.Values.All(source => source.Report is null))
            await Task.WhenAny(_sources.Values.Select(source => source.Poll!)).ConfigureAwait(false);
        foreach (var source in _sources.Values)
            if (source is { Report: null, Poll: { IsCompleted: true } poll }) await AcceptAsync(source, poll).ConfigureAwait(false);

        static bool HasNothingToDeliver(FeedSource source) =>
            source.WasHeard && (source.Ahead is null || source.IsIdle);
    }

    private void OpenPoll(FeedSource source, FeedPosition? from, int waitMs)
    {
        var poll = new FeedPoll(source.Id, watch.Bucket, watch.Prefix, from)
        {
            StartMs = _progress.Cursor.StartMs,
            KnownLayout = _progress.LayoutOf(source.Id)?.Id ?? 0,
            WaitMs = waitMs,
        };
        if (watch.Slices is { } slices) poll = new SlicePoll(poll, slices);
        (source.PollRound, source.PolledAt) = (_progress.Round, members.Now);
        source.Poll = SendAsync(poll, isRetry: source.Failure is not null);
    }

    // A consumer that stops at its first caught-up page would otherwise get the minority's rows again when it resumes.
    private bool AwaitsMinority() => _progress.Round == 0 && _sources.Values.Any(source =>
        source is { HasEnded: false, Failure: null }
        && (source.Poll is not { IsCompleted: false } || members.Now - source.PolledAt < FeedStart.RetryPause));

    private async Task<IWireMessage?> SendAsync(FeedPoll poll, bool isRetry)
    {
        if (isRetry) await members.PauseAsync(FeedStart.RetryPause).ConfigureAwait(false);
        return await members.PollAsync(poll).ConfigureAwait(false);
    }

    private async Task<IWireMessage?> SendAsync(FeedRead read)
    {
        var (source, began) = (_sources[read.Member], members.Now);
        var limit = members.ReadTimeout(timeout, source.Backoff);
        var response = await members.ReadAsync(read, limit).ConfigureAwait(false);
        source.Backoff += response is null ? 1 : members.Now - began < limit / 4 ? -1 : 0;
        return response;
    }

    private FeedPosition? PositionOf(FeedSource source) => source.Ahead ?? _progress.Cursor.PositionAt(source.Id);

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
        foreach (var node in owners.Where(node => !state.IsGone(node))) _sources.TryAdd(node, new FeedSource(node));
        if (_sources.Count == 0) throw new DynamoUnavailableException("the cluster has no ring yet");
    }

    private async Task AcceptAsync(FeedSource source, Task<IWireMessage?> poll)
    {
        var response = await poll.ConfigureAwait(false);
        source.Poll = null;
        source.HasOlderFeed = response is FeedPolled older && older.Report.Feed.Id < _progress.Cursor.FeedId;
        // A member with an older feed can renew nothing, and may never get the cursor's feed.
        if (!source.HasOlderFeed && response is FeedPolled any && _progress.WhyExpired(any.Report) is not null)
        {
            var renewal = new CursorRenewal(watch.Bucket, members, _progress, timeout);
            if (await renewal.WhyExpiredAsync(source.Id, any.Report, _sources.Keys).ConfigureAwait(false) is { } cause)
                throw Expired(cause.Reason, cause.IsOfShorterRetention);
            (_availableAt, _known.HasNewLayout) = (members.Now, true);
        }
        if (response is not FeedPolled polled || source.HasOlderFeed)
        {
            Fail(source, response);
            return;
        }
        if (polled.Layout is { } layout) _progress.Use(source.Id, layout);
        _known.HasNewLayout |= polled.Layout is not null;
        source.BeginPage(polled.Report);
        source.Unread = source.Unread.RemoveAll(_recent.Has);
        // Rows only name keys, so a poll may run ahead. A key is still read after its previous event.
        if (polled.Report.Page is { IsEnd: false, Rows.Length: FeedRead.MaxKeys } full) OpenPoll(source, full.To, waitMs: 0);
    }

    /// <summary>Reads from the members that were served longest ago.</summary>
    /// <returns>The new events.</returns>
    private async Task<List<DynamoChange>> ReadAsync()
    {
        var (claimed, changes) = (new HashSet<StorageKey>(), new List<DynamoChange>());
        var rowsPerRead = 1 + ((FeedRead.MaxKeys - 1) / Math.Min(MaxReadsPerStep, _sources.Count));
        var reads = _sources.Values.Where(source => !source.Unread.IsEmpty).OrderBy(source => source.ServedAt)
            .Select(source => new FeedRead(source.Id, watch.Bucket, [.. source.Unread.Select(row => row.Key)
                .Where(claimed.Add).Take(Math.Max(1, rowsPerRead >> source.Backoff))]))
            .Where(read => !read.Keys.IsEmpty).Take(MaxReadsPerStep).ToArray();
        var responses = await Task.WhenAll(reads.Select(SendAsync)).ConfigureAwait(false);
        foreach (var (read, response) in reads.Zip(responses))
        {
            var source = _sources[read.Member];
            source.ServedAt = members.Now;
            if (response is not FeedStates { States: var states })
            {
                // A read stops before a key that fails, so a refusal may concern only the first key.
                if (FeedStart.RefusalIn(response) is not { } refusal || !source.TryDefer(read.Keys[0], refusal))
                    Fail(source, response);
                continue;
            }
            foreach (var (key, (state, got)) in read.Keys.Zip(states))
            {
                if (!_recent.TryAdd(new FeedRow(key, state))) continue;
                changes.Add(new(DynamoKey.OfEncoded(watch.Bucket, key.Encoded), ResultForm.Get.Of(got)));
            }
            var served = read.Keys.Take(states.Length).ToHashSet();
            source.Unread = source.Unread.RemoveAll(row => served.Contains(row.Key));
        }
        return changes;
    }

    /// <summary>Moves the cursor past each member's page whose rows are all read, from that member or another.</summary>
    private bool PassReadPages()
    {
        var hasPassed = false;
        foreach (var source in _sources.Values)
        {
            source.Unread = source.Unread.RemoveAll(_recent.Has);
            if (source is not { Report: { } report, Unread.IsEmpty: true }) continue;
            // Without progress, an immediate poll would only spin.
            (source.IsIdle, source.IsBuilt) = (report.Page.IsEnd || report.Page.To == PositionOf(source), report.IsBuilt);
            source.HasEnded |= source.IsIdle;
            if (source.TryEndPage()) _progress.Passed(source.Id, report, source.Round);
            else _progress.Failed(source.Id);
            hasPassed = true;
        }
        return hasPassed;
    }

    private void Fail(FeedSource source, IWireMessage? response)
    {
        source.Fail(
            source.HasOlderFeed ? $"node {source.Id} has not heard of the feed" : FeedStart.RefusalIn(response) ?? "");
        _progress.Failed(source.Id);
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
            MayLackDeletes = !watch.NeedsDeletes && _progress.MayLackDeletes,
            HeldBytes = _recent.Bytes + changes.Sum(change => ResultSize.Of(change.Result))
                + (_sources.Values.Sum(source => source.HeldPages) * PollBytes),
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

    private DynamoCursorExpiredException Expired(string reason, bool isOfShorterRetention = false) =>
        new($"the cursor of bucket {watch.Bucket} has expired, because {reason}: start again at the beginning")
        { IsOfShorterRetention = isOfShorterRetention };
}
