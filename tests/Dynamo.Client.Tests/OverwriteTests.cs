using Akka.Actor;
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

    [Fact]
    public async Task An_overwrite_reads_only_the_context()
    {
        await using var dynamo = await ConnectToTestAsync();
        var call = dynamo.OverwriteAsync("cart", Value);
        Assert.True(Reply<GetRequest>(new GetReply(0, [], Context, 2)).IsContextOnly);
        Assert.Equal(Context, Reply<PutRequest>(new PutReply(0, Context, 2, [])).Context.ToArray());
        await call;
    }

    [Fact]
    public async Task Each_value_has_metadata()
    {
        await using var dynamo = await ConnectToTestAsync();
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
