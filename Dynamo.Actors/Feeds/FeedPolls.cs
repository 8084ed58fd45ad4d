using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Feeds;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Feeds;

/// <summary>Answers polls from the store's feed indexes, under one view.</summary>
internal sealed class FeedPolls(
    DynamoSettings settings, IStorageEngine engine, ClusterView view, FeedRetention retention, ExpiryClock clock)
{
    private const int PageRows = FeedRead.MaxKeys;

    private readonly Dictionary<string, (FeedLayout Layout, StoreGaps Gaps, FeedShare Share)> _shares = [];

    private long SkewMs => (long)settings.Clock.MaxSkew.TotalMilliseconds;

    /// <param name="monotonicMs">The clock of <see cref="FeedAges"/>.</param>
    /// <exception cref="StoreException">The index cannot be read.</exception>
    public IWireMessage Answer(FeedPoll poll, long monotonicMs)
    {
        var (feed, nowMs, ages) = (view.State.FeedOf(poll.Bucket), clock.NowMs, retention.AgesOf(poll.Bucket));
        if (!feed.IsOn) return new FeedPolled(new(feed, nowMs, 0, new([], default, false), FeedShare.None, false), null);
        var gaps = engine.Gaps;
        if (engine.Feeds.All.GetValueOrDefault(poll.Bucket) is not { } index || Read(index) is not { } page)
            return new FeedRefused($"node {view.Self} is creating its index of the feed");
        if (poll is SlicePoll { Slices: var slices })
            page = page with { Rows = page.Rows.RemoveAll(row => !slices.Contains(row.Key.Token)) };
        var (layout, share) = ShareOf(poll.Bucket, gaps);
        // A gap may have opened during the scan.
        if (engine.Gaps.Generation != gaps.Generation) share = FeedShare.None;
        var remainingMs = page.IsEnd || poll.StartMs == FeedPoll.AtHead ? feed.RetentionMs
            : ages?.Remaining(page.To.WholeCommit, feed.RetentionMs, monotonicMs) ?? 0;
        var isBuilt = index.IsBuilt && index.Id == page.To.Index;
        return new FeedPolled(
            new FeedReport(feed, nowMs, Math.Max(0, nowMs + remainingMs - SkewMs), page, share, isBuilt),
            poll.KnownLayout == layout.Id ? null : layout);

        FeedRows? Read(FeedIndex index)
        {
            if (poll.StartMs == FeedPoll.AtHead) return new([], new FeedPosition(index.Id, engine.LastCommit), IsEnd: false);
            var skipped = poll.StartMs == 0 ? 0 : ages?.CommitAt(monotonicMs - (nowMs - poll.StartMs) - SkewMs) ?? 0;
            var prefix = new KeyPrefix(StorageKey.EncodedStart(poll.Bucket, poll.Prefix.Span));
            return engine.Feeds.Read(poll.Bucket, poll.From ?? new FeedPosition(index.Id, skipped), prefix, PageRows);
        }
    }

    /// <summary>
    /// The cursor's tombstones were safe until its deadline. Since then this node has vetoed their reaping, if its term is
    /// that old and it has released nothing behind the cursor's position.
    /// </summary>
    public IWireMessage Answer(FeedRenewal renewal, long monotonicMs)
    {
        var (bucket, feed, nowMs) = (renewal.Bucket, view.State.FeedOf(renewal.Bucket), clock.NowMs);
        if (FeedRules.WhyEnded(view.State, bucket, renewal.FeedId) is { } cause)
        {
            var isShortened = FeedRules.IsShortened(view.State, bucket, renewal.FeedId);
            return new FeedRefused(cause, IsFinal: true) { IsOfShorterRetention = isShortened };
        }
        if (feed.Id != renewal.FeedId || retention.AgesOf(bucket) is not { } ages
            || engine.Feeds.All.GetValueOrDefault(bucket) is not { } index)
            return new FeedRefused($"node {view.Self} has not loaded the feed");
        var remainingMs = renewal.From is { } from && from.Index == index.Id
            && ages.Term == FeedLayout.TermOf(view.State, bucket, settings.Bucket)
            && ages.BeganMs <= renewal.DeadlineMs
                ? ages.Remaining(from.WholeCommit, feed.RetentionMs, monotonicMs) : 0;
        var (layout, share) = ShareOf(bucket, engine.Gaps);
        var untilMs = remainingMs > SkewMs ? nowMs + remainingMs - SkewMs : 0;
        return new FeedPolled(new(feed, nowMs, untilMs, new([], default, IsEnd: false), share, index.IsBuilt), layout);
    }

    private (FeedLayout Layout, FeedShare Share) ShareOf(string bucket, StoreGaps gaps)
    {
        if (!_shares.TryGetValue(bucket, out var known) || known.Gaps != gaps)
        {
            _shares[bucket] = known =
                (FeedLayout.Of(view.State, bucket, settings.Bucket), gaps, FeedShare.Of(view, bucket, settings.Bucket, gaps));
        }
        return (known.Layout, known.Share);
    }
}
