using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>Asks the members about a cursor that seems to have expired. They may still retain all that it needs.</summary>
internal sealed class CursorRenewal(string bucket, FeedMembers members, FeedProgress progress, TimeSpan timeout)
{
    /// <param name="reporter">The member that has sent the report.</param>
    /// <param name="report">Shows the cursor as expired.</param>
    /// <param name="all">The members that the consumer polls.</param>
    /// <returns>Null: the cursor is renewed.</returns>
    /// <exception cref="DynamoUnavailableException">Too few members respond to tell.</exception>
    public async Task<FeedRefused?> WhyExpiredAsync(NodeId reporter, FeedReport report, IReadOnlyCollection<NodeId> all)
    {
        if (!report.Feed.IsOn) return CauseIn(report);
        if (report.Feed.Id > progress.Cursor.FeedId)
            return CauseIn(await AskAsync(reporter).ConfigureAwait(false)) ?? CauseIn(report);
        for (var deadline = members.Now + timeout; members.Now < deadline;)
        {
            var responses = await Task.WhenAll(all.Select(AskAsync)).ConfigureAwait(false);
            if (responses.Select(response => CauseIn(response)).FirstOrDefault(cause => cause is not null) is { } cause) return cause;
            var reports = new Dictionary<NodeId, FeedReport>();
            foreach (var (member, response) in all.Zip(responses))
            {
                if (response is not FeedPolled { Layout: { } layout } polled) continue;
                progress.Use(member, layout);
                reports[member] = polled.Report;
            }
            // A certificate's role may not allow renewals.
            if (progress.TryRenew(reports) || responses.Any(response => response is AdminRefused))
                return CauseIn(report);
            await members.PauseAsync(FeedStart.RetryPause).ConfigureAwait(false);
        }
        throw new DynamoUnavailableException("too few complete primaries respond to tell whether the cursor has expired");
    }

    private static FeedRefused? CauseIn(IWireMessage? response) => response is FeedRefused { IsFinal: true } end ? end : null;

    private FeedRefused? CauseIn(FeedReport report) => progress.WhyExpired(report) is { } reason ? new(reason, IsFinal: true) : null;

    private Task<IWireMessage?> AskAsync(NodeId member) => members.RenewAsync(
        new FeedRenewal(member, bucket, progress.Cursor.FeedId, progress.Cursor.DeadlineMs, progress.Cursor.PositionAt(member)));
}
