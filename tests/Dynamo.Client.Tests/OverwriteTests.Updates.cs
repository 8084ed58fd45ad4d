using Dynamo.Client.DataTypes;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Client.Tests;

public sealed partial class OverwriteTests
{
    [Fact]
    public async Task An_update_of_a_data_type_waits_for_an_earlier_remove()
    {
        await using var dynamo = await ConnectToTestAsync();
        Task[] calls = [dynamo.RemoveAsync("cart"), dynamo.ApplyAsync("cart", DynamoUpdate.Add("fig"))];

        Assert.True(ServeWrite().IsDelete);
        Assert.NotNull(Reply<PutRequest>(new PutReply(0, Context, 2, [])).Terms!.Operation);
        await Task.WhenAll(calls);
    }

    [Theory]
    [InlineData(FeatureLevel.V0150, 5000, null, false)]
    [InlineData(FeatureLevel.V0130, 0, null, true)]
    [InlineData(FeatureLevel.V0130, 5000, 4000, false)]
    [InlineData(FeatureLevel.V0130, 5000, 6000, true)]
    [InlineData(FeatureLevel.V0130, 5000, 0, true)]
    internal async Task A_node_of_the_previous_release_is_told_to_keep_an_expiry_that_it_would_remove_or_shorten(
        FeatureLevel level, long bucketTtlMs, int? readTtlMs, bool isKept)
    {
        var options = BucketOptions.Default with { TtlMs = bucketTtlMs };
        State = State.With(new ClusterHeader(level)).With("default", new BucketEntry(1, options));
        foreach (var node in Walk) Play(node, NodePaths.Gossiper, DirectoryOf(node));
        await using var dynamo = await ConnectToTestAsync();

        var update = dynamo.ApplyAsync("cart", DynamoUpdate.Increment());

        if (readTtlMs is { } ttlMs) Reply<GetRequest>(new GetReply(0, [], Context, 2) { Metadata = new([], ttlMs) });
        Assert.Equal(isKept, Reply<PutRequest>(new PutReply(0, Context, 2, [])).Terms!.Expiry == ExpiryRule.Keep);
        await update;
    }
}
