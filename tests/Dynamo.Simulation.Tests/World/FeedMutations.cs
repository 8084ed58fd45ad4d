using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of feeds in the messages of one process.</summary>
/// <param name="own">The process's node; null: it is a client, or has no store yet.</param>
internal sealed class FeedMutations(SimWorld world, string name, Func<SimNode?> own)
{
    private string _bucket = "";
    private long _filledAt;

    public object Sent(object message, KeyStatesRequest? lastAsked) => (world.Mutation, message) switch
    {
        // The tombstones of this bucket are buried values.
        (WireMutation.BurialsNotListed, FeedPolled polled) => Without(polled, key =>
            key.Bucket == Workload.Brief && own()!.Engine!.Read(new RecordKey(key)).Versions.HasTombstone),
        (WireMutation.RefillsNotListed, FeedPolled polled) =>
            Without(polled, key => own()!.Engine!.Feeds.CommitOf(key) <= _filledAt),
        (WireMutation.GapsCountInRounds, FeedPolled { Report.Feed.IsOn: true } polled) when own() is { } node => polled with
        {
            Report = polled.Report with
            {
                Share = FeedShare.Of(new ClusterView(node.Id, node.State, []), _bucket, BucketOptions.Default, StoreGaps.None),
            },
        },
        (WireMutation.SuccessorsNotWritten, ClientBatch batch) when name == Indexes.IndexUsers.Sweeper => new ClientBatch(
            [.. batch.Requests.Select(request => request is PutRequest { IsDelete: false } put ? put with { Value = default } : request)]),
        (WireMutation.SourcesNotRead, FeedRead read) when own() is null =>
            read with { Member = world.Cluster!.Members.FirstOrDefault(node => node.Process.IsAlive)?.Id ?? read.Member },
        (WireMutation.PeersRetainNothing, KeyStates states) when lastAsked?.Keys.Length == states.States.Length
            && own() is { Engine: { Figures.Hints: 0 } engine } =>
            new KeyStates([.. states.States.Zip(lastAsked.Keys, (state, key) =>
                engine.Feeds.All.ContainsKey(key.Bucket) ? state with { IsVetoed = false } : state)]),
        _ => message,
    };

    public object Received(object message)
    {
        if (message is FeedRead && world.LosesFeedRead)
        {
            world.LosesFeedRead = false;
            return new FeedRefused("no actor handles this message");
        }
        if (message is FeedPoll { Bucket: var bucket }) _bucket = bucket;
        if (world.Mutation == WireMutation.RefillsNotListed && own()?.Engine is { Gaps.IsEmpty: false } filling)
            _filledAt = filling.LastCommit + 1;
        return (world.Mutation, message) switch
        {
            (WireMutation.IndexesKeepTheirIds, FeedPoll { From: { } position } poll) when own() is { } node
                && node.Id == poll.Member && node.Engine!.Feeds.All.GetValueOrDefault(poll.Bucket) is { } index =>
                poll with { From = position with { Index = index.Id } },
            (WireMutation.CursorsAlwaysRenewed, FeedRenewal { From: { } position } renewal) =>
                renewal with { DeadlineMs = long.MaxValue / 2, From = position with { Commit = long.MaxValue } },
            (WireMutation.CursorsNotExtended, FeedRenewal renewal) => renewal with { From = null },
            (WireMutation.EntryChecksFindNothing, FeedStates states) when name == Indexes.IndexUsers.Sweeper =>
                new FeedStates([.. states.States.Select(state => state with { Got = new GetReply(0, [], state.Got.Context, 2) })]),
            (WireMutation.UnbuiltIndexesServe, ClientReplies batch) when name == Indexes.IndexUsers.Finder => batch with
            {
                Replies =
                [
                    .. batch.Replies.Select(
                        reply => reply is GetReply { Values: [] } got ? got with { Values = [new byte[1]] } : reply),
                ],
            },
            (WireMutation.CheckpointsLackTimes, ClientReplies batch) when name == Indexes.IndexUsers.Finder =>
                batch with { Replies = [.. batch.Replies.Select(WithoutCatchUpTime)] },
            (_, FeedPolled polled) => Received(polled),
            _ => message,
        };
    }

    private static ClientReply WithoutCatchUpTime(ClientReply reply)
    {
        if (reply is not GetReply { Metadata: { Values: [{ Content.Type: { } type } value] } metadata } got) return reply;
        var content = ContentHeaders.Of(type.Replace("caught-up=", "other=", StringComparison.Ordinal), null);
        return got with { Metadata = metadata with { Values = [value with { Content = content }] } };
    }

    private FeedPolled Received(FeedPolled polled) => world.Mutation switch
    {
        WireMutation.CursorsNeverExpire => polled with { Report = polled.Report with { RetainedUntilMs = long.MaxValue } },
        WireMutation.CursorsNotExtended when polled.Report.Page.IsEnd =>
            polled with { Report = polled.Report with { RetainedUntilMs = 0 } },
        WireMutation.EarlyPagesSeemLast when !polled.Report.Page.Rows.IsEmpty && world.Network.Random.Next(4) > 0 =>
            polled with { Report = polled.Report with { Page = new([], default, IsEnd: true) } },
        // The copy of the layout keeps its id.
        WireMutation.FeedsNeedTwoCertainPrimaries when polled.Layout is { } layout =>
            polled with { Layout = layout with { Sizes = [2] } },
        _ => polled,
    };

    public static FeedPolled Without(FeedPolled polled, Func<StorageKey, bool> isHidden)
    {
        var rows = polled.Report.Page.Rows.RemoveAll(row => isHidden(row.Key));
        return polled with { Report = polled.Report with { Page = polled.Report.Page with { Rows = rows } } };
    }
}
