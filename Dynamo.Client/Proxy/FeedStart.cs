using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>Checks a watch, and finds the cursor at which it starts.</summary>
internal sealed class FeedStart(DynamoWatch watch, FeedMembers members, TimeSpan timeout)
{
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan SuspectWait = TimeSpan.FromMilliseconds(100);

    /// <summary>The reason of a refusal that another attempt may overcome; null: the response is no refusal.</summary>
    /// <exception cref="DynamoBadRequestException">Every member would refuse the request.</exception>
    public static string? RefusalIn(IWireMessage? response) => response switch
    {
        FeedRefused { IsFinal: true } invalid => throw new DynamoBadRequestException(invalid.Reason),
        AdminRefused forbidden => throw DynamoBadRequestException.Of(new(forbidden.Reason, Code: FailureCodes.Forbidden)),
        _ => (response as FeedRefused)?.Reason,
    };

    public async Task<FeedCursor> CursorAsync()
    {
        if (StorageKey.WhyNotBucket(watch.Bucket) is { } name) throw DynamoBadRequestException.Of(new(name, "bucket"));
        var given = watch.From is DynamoWatch.Beginning or DynamoWatch.Now ? null
            : FeedCursor.Parse(watch.From) ?? throw BadCursor("is damaged, or is not one of a feed");
        await members.ConnectAsync(timeout).ConfigureAwait(false);
        var cluster = members.Directory;
        if (cluster.Limits.ValidatePrefix(watch.Prefix.Length) is { } prefix) throw DynamoBadRequestException.Of(prefix);
        var scope = FeedCursor.ScopeOf(cluster.ClusterName, watch.Bucket, watch.Prefix.Span);
        return given is null ? await NewCursorAsync(scope).ConfigureAwait(false)
            : given.Scope == scope ? given
            : throw BadCursor("belongs to another bucket, prefix or cluster");
    }

    private async Task<FeedCursor> NewCursorAsync(ulong scope)
    {
        for (var (began, isFirst) = (members.Now, true); ; isFirst = false)
        {
            var cluster = members.Directory;
            var polls = cluster.State.Ring.Owners.Where(node => !cluster.State.IsGone(node)).Distinct().ToDictionary(
                node => node,
                node => members.PollAsync(new FeedPoll(node, watch.Bucket, watch.Prefix, null) { StartMs = FeedPoll.AtHead }));
            // A node that its peers believe down may still reach this client, with a setting that would expire the cursor.
            if (isFirst && polls.Keys.Any(node => cluster.Unreachable.Contains(node)))
                await members.PauseAsync(SuspectWait).ConfigureAwait(false);
            NodeId[] asked = [.. polls.Keys.Where(node => !isFirst || !cluster.Unreachable.Contains(node) || polls[node].IsCompleted)];
            var responses = await Task.WhenAll(asked.Select(node => polls[node])).ConfigureAwait(false);
            var refusal = responses.Select(RefusalIn).ToArray().LastOrDefault(reason => reason is not null);
            var reports = asked.Zip(responses).Where(pair => pair.Second is FeedPolled)
                .ToDictionary(pair => pair.First, pair => ((FeedPolled)pair.Second!).Report);
            var newest = reports.Values.MaxBy(report => (report.Feed.Id, report.Feed.RetentionMs));
            if (newest is { Feed.IsOn: true }) return CursorOf(scope, newest.Feed, reports);
            var waited = members.Now - began;
            // A node that refuses may be the only one that has heard of the feed. But relays also refuse for a dead node.
            if (newest is not null && (refusal is null || waited >= members.ReadTimeout(timeout)))
                throw NoFeed(watch.Bucket);
            if (waited >= timeout) throw refusal is null ? members.NoAnswer(timeout) : new DynamoUnavailableException(refusal);
            await members.PauseAsync(RetryPause).ConfigureAwait(false);
        }
    }

    private FeedCursor CursorOf(ulong scope, FeedSetting feed, Dictionary<NodeId, FeedReport> reports)
    {
        var heads = reports.Where(entry => entry.Value.Feed.Id == feed.Id).ToArray();
        // The median, so that one wrong clock neither expires the cursor nor prolongs it.
        var median = heads.Select(head => head.Value).OrderBy(report => report.NowMs).ElementAt((heads.Length - 1) / 2);
        var isNow = watch.From == DynamoWatch.Now;
        return new FeedCursor(
            scope, feed.Id, median.RetainedUntilMs, isNow ? median.NowMs : 0,
            heads.Where(_ => isNow).ToImmutableSortedDictionary(head => head.Key, FeedPosition (head) => head.Value.Page.To));
    }

    public static DynamoBadRequestException NoFeed(string bucket)
    {
        var word = bucket.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') ? bucket : "NAME";
        return DynamoBadRequestException.Of(new(
            $"bucket {bucket} has no feed: turn it on with 'dynamo admin bucket {word} --feed 24h'", "bucket",
            Code: FailureCodes.NoFeed));
    }

    private static DynamoBadRequestException BadCursor(string reason) =>
        DynamoBadRequestException.Of(new($"the cursor {reason}", "from", Code: FailureCodes.BadCursor));
}
