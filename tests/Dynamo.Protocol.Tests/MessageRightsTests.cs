using System.Text;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol.Tests;

public sealed class MessageRightsTests
{
    private const string Bucket = "mine", Secret = "secret";
    private static readonly StorageKey Key = StorageKey.Of(Bucket, "k"u8);
    private static readonly NodeId N1 = new("n1");

    /// <summary>Everything that the role of a client may send, with the right that it needs.</summary>
    private static readonly (object Request, AccessRight Needed)[] Table =
    [
        (new GetRequest(1, Key, new(), 0), AccessRight.Read),
        (new PutRequest(1, Key, default, default, IsDelete: false, 1, new(), 0), AccessRight.Write),
        (new PutRequest(1, Key, default, default, IsDelete: true, 1, new(), 0, IsForwarded: true), AccessRight.Write),
        (new GetPageRequest(1, [Key], new(), 0), AccessRight.Read),
        (new PutPageRequest(1, [new(Key, default, default, IsDelete: false)], 1, new(), 0), AccessRight.Write),
        (new QueryRequest(1, Key.WithSortKey("s"u8), default!, 1, new(), 0), AccessRight.Read),
        (new ListRequest(1, ListPlace.Start, Bucket, default, 1, new(), 0), AccessRight.Read),
        (new ListRequest(1, ListPlace.Start, "", default, 1, new(), 0), AccessRight.None),
        (new RemoteWait(Key, default, NeedsAll: true, 1), AccessRight.Write),
        (new FeedPoll(N1, Bucket, default, null), AccessRight.Read),
        (new SlicePoll(new(N1, Bucket, default, null), new(1)), AccessRight.Read),
        (new SlicesCatchUp(Bucket, "n", "@1-2"), AccessRight.Read),
        (new FeedRead(N1, Bucket, [Key]), AccessRight.Read),
        (new FeedRenewal(N1, Bucket, 1, 1, null), AccessRight.Read),
        (new DirectoryRequest(0), AccessRight.None),
        (new LinkReportRequest(WantsState: true), AccessRight.None),
    ];

    private static IEnumerable<Type> Listed => Table.Select(row => row.Request.GetType());

    [Theory]
    [InlineData(AccessRight.None)]
    [InlineData(AccessRight.Read)]
    [InlineData(AccessRight.Write)]
    public void Each_request_needs_its_right(AccessRight granted) => Assert.All(Table, row => Assert.Equal(
        granted >= row.Needed ? null : $"token:a has no {Grant.WordOf(row.Needed)} access to bucket {Bucket}",
        MessageRights.WhyNot(row.Request, RightsOf(granted))));

    [Fact]
    public void A_page_cannot_hide_a_key_of_a_foreign_bucket()
    {
        StorageKey[] keys = [Key, StorageKey.Of(Secret, "k"u8)];
        var puts = keys.Select(key => new PageItem(key, default, default, IsDelete: true));

        Assert.NotNull(MessageRights.WhyNot(new GetPageRequest(1, [.. keys], new(), 0), RightsOf(AccessRight.Write)));
        Assert.NotNull(MessageRights.WhyNot(new PutPageRequest(1, [.. puts], 1, new(), 0), RightsOf(AccessRight.Write)));
    }

    [Fact]
    public void The_table_has_everything_that_a_client_may_send()
    {
        var allowed = WireConfig.Fallback.GetStringList("akka.remote.dot-netty.tcp.ssl.roles.client");
        var messages = CodecRegistry.ByManifest.Values
            .Where(form => allowed.Any(start => form.Manifest.StartsWith(start, StringComparison.Ordinal)))
                .Select(form => form.Type);
        var batched = typeof(ClientRequest).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(ClientRequest)) && !type.IsAbstract)
            .Where(type => !CodecRegistry.ByType.ContainsKey(type));
        Assert.Equal(messages.Except([typeof(ClientBatch)]).Union(batched).ToHashSet(), Listed.ToHashSet());
    }

    [Fact]
    public void No_grant_allows_any_other_message()
    {
        var all = new Rights("token:a", [new("token:a", AccessRight.Write, "", GrantScope.Prefix)], "indexes.east");
        Assert.All(Samples.All.Values.ExceptBy(Listed, m => m.GetType()), message =>
            Assert.NotNull(MessageRights.WhyNot(message, all)));
    }

    [Fact]
    public void No_response_names_a_foreign_bucket()
    {
        var (state, hidden) = (ClusterState.Empty with { Header = new(FeatureLevel.V090) }, StorageKey.Of(Secret, "k"u8));
        foreach (var name in new[] { Bucket, Secret, "indexes.east" })
        {
            state = state.With(name, new BucketEntry(1, BucketOptions.Default)).With(name, new FeedSetting(1, 1))
                .With(LinkState.Empty.Sharing(name, BucketOptions.Default).With(name, new Revised<string>(1, ["east"])))
                .With(SiteState.Empty.With(MarkKind.Fill, name, new SiteMark(1)).With(MarkKind.Change, name, new SiteMark(1)))
                .With(GrantEntries.With(TaggedEntries.Empty, new("token:b", AccessRight.Read, name), 1));
        }
        var directory = Redacted(new ClusterDirectory("east", N1, state, 7, [], BucketOptions.Default, new(1, 1))
        {
            IsWhole = true,
            MovingBuckets = [Bucket, Secret],
        });
        Assert.Equal(Bucket, Assert.Single(directory.MovingBuckets));
        Assert.Equal(["indexes.east", Bucket], directory.State.Buckets.Keys);
        Assert.Equal(7UL, directory.StateHash);
        Redacted(new LinkReport(
            N1, default, false, state.Links, [new("west", 1) { Failure = $"bucket {Secret} is refused" }]));
        var page = Redacted(new ClientReplies([new ListReply(1, [Key, hidden], new(default, hidden))], 7)).Replies[0];
        Assert.Equal(new Token(hidden.Token.Value + 1), ((ListReply)page).Next?.From);
    }

    private static T Redacted<T>(T response)
        where T : IWireMessage
    {
        var (redacted, to) = ((T)MessageRights.Redact(response, RightsOf(AccessRight.Read)), new ByteWriter());
        CodecRegistry.ByType[typeof(T)].Write(to, redacted);
        Assert.Contains(Bucket, Encoding.Latin1.GetString(to.Written), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, Encoding.Latin1.GetString(to.Written), StringComparison.Ordinal);
        return redacted;
    }

    private static Rights RightsOf(AccessRight right) =>
        new("token:a", [new("token:a", right, Bucket), new("token:a", AccessRight.Write, StorageKey.DefaultBucket)],
            "indexes.east");
}
