using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed partial class OverwriteTests(Peers peers) : ClientTest(peers)
{
    private static readonly byte[] Value = [1], Context = [7, 8];
    private static readonly RequestSettings Png = new() { ContentType = "image/png" };

    [Fact]
    public async Task Overwrite_and_remove_replace_what_they_read_and_write_nothing_otherwise()
    {
        await using var dynamo = await ConnectToTestAsync();
        var failed = dynamo.TryOverwriteAsync("cart", Value);
        Reply<GetRequest>(new RequestFailed(0, FailureKind.BadRequest, "no"));
        Assert.False((await failed).Error!.MayHaveTakenEffect);
        var absent = dynamo.RemoveAsync("cart");
        Reply<GetRequest>(new GetReply(0, [], Context, 2));
        Assert.False(await absent);

        foreach (var isDelete in new[] { false, true })
        {
            Task call = isDelete ? dynamo.RemoveAsync("cart") : dynamo.OverwriteAsync("cart", Value);
            Reply<GetRequest>(new GetReply(0, [Value], Context, 2));
            var put = Reply<PutRequest>(new PutReply(0, Context, 2, []));
            Assert.Equal(Context, put.Context.ToArray());
            Assert.Equal((isDelete, null), (put.IsDelete, put.Terms));
            await call;
        }
    }

    [Theory]
    [InlineData(FeatureLevel.V050, false)]
    [InlineData(FeatureLevel.V060, true)]
    internal async Task An_overwrite_reads_only_the_context_if_all_nodes_can_serve_that(FeatureLevel level, bool isContextOnly)
    {
        State = State.With(new ClusterHeader(level));
        foreach (var node in Walk) Play(node, NodePaths.Gossiper, DirectoryOf(node));
        await using var dynamo = await ConnectToTestAsync();
        var call = dynamo.OverwriteAsync("cart", Value);
        Assert.Equal(isContextOnly, Reply<GetRequest>(new GetReply(0, [], Context, 2)).IsContextOnly);
        Assert.Equal(Context, Reply<PutRequest>(new PutReply(0, Context, 2, [])).Context.ToArray());
        await call;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_older_node_gets_the_value_without_its_content_type(bool isTry)
    {
        await using var dynamo = await ConnectToTestAsync();
        Task call = isTry ? dynamo.TryPutAsync("k", Value, default, Png) : dynamo.PutAsync("k", Value, default, Png);
        var refusal = LegacyTexts.Decode(new RequestFailed(0, FailureKind.BadRequest, $"ttl = {1L << 61} ms is not from 1 s to 100 years"));
        var (first, second) = (Reply<PutRequest>(refusal), Reply<PutRequest>(new PutReply(0, Context, 2, [])));
        Assert.Equal(("image/png", null, first.WriteId), (first.Content?.Type, second.Content, second.WriteId));
        await call;
    }

    [Fact]
    public async Task Each_value_has_metadata_and_that_of_an_older_node_is_marked_unknown()
    {
        await using var dynamo = await ConnectToTestAsync();
        var old = dynamo.GetAsync("cart");
        Assert.True(Reply<GetRequest>(new GetReply(0, [Value], Context, 2)).WantsMetadata);
        Assert.Equal((false, ValueMetadata.None), ((await old).HasMetadata, (await old).Metadata.Single()));

        var got = dynamo.GetAsync("cart");
        var metadata = new ReadMetadata([new(ContentHeaders.Of("a/b", "gzip"), 2000)], 0);
        Reply<GetRequest>(new GetReply(0, [Value], Context, 2) { Metadata = metadata });
        Assert.Equal(new ValueMetadata("a/b", "gzip", TimeSpan.FromSeconds(2)), (await got).Metadata.Single());
    }

    private async Task<DynamoClient> ConnectToTestAsync()
    {
        var dynamo = await ConnectAsync();
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, TestActor);
        return dynamo;
    }

    private T Reply<T>(ClientReply reply)
        where T : ClientRequest
    {
        var request = Assert.IsType<T>(Assert.Single(ExpectMsg<ClientBatch>(Given.Long).Requests));
        LastSender.Tell(new ClientReplies([reply with { Id = request.Id }], StateHash), TestActor);
        return request;
    }
}
