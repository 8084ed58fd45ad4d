using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Dynamo.Testing;

namespace Dynamo.Client.Tests;

/// <summary>During a rolling upgrade, the client does what nodes decide from feature level 0.15.0 on.</summary>
[Trait("Level", "Gate")]
public sealed class HeldLevelTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Updates_keep_or_extend_the_expiry_and_removes_leave_no_old_element()
    {
        await using var cluster = await TestCluster.StartAsync(1, new() { Hocon = "dynamo.cluster.hold-feature-level = on" });
        var admin = DynamoAdmin.In(cluster.SystemOf(cluster.Nodes[0]));
        await admin.ChangeBucketAsync(
            cluster.AddressOf(cluster.Nodes[0]), "carts", options => options with { TtlMs = (long)Hour.TotalMilliseconds }, Hour);
        var dynamo = await cluster.ConnectAsync();
        Assert.Equal("0.13.0", Core.Membership.FeatureLevels.Release(dynamo.KnownDirectory!.State.Level));

        Assert.InRange((await TtlAfterUpdateAsync("codes", Hour / 2))!.Value, Hour / 3, Hour / 2);
        Assert.InRange((await TtlAfterUpdateAsync("carts", Hour / 2))!.Value, 0.9 * Hour, Hour);
        Assert.Null(await TtlAfterUpdateAsync("carts", TimeSpan.Zero));

        // Its last second is all the life that this value has.
        var codes = dynamo.Bucket("codes", DynamoCodec.Text);
        await codes.OverwriteAsync("brief", "old", new(Ttl: TimeSpan.FromSeconds(1)));
        Assert.Equal("new", (await codes.UpdateAsync("brief", text => text + "new")).Value);

        await dynamo.ApplyAsync("tags", DynamoUpdate.Add("old"));
        var read = await dynamo.GetAsync("tags");
        await dynamo.ApplyAsync("tags", DynamoUpdate.Add("new"));
        await Assert.ThrowsAsync<DynamoConditionException>(
            () => dynamo.DeleteAsync("tags", read.Context, RequestSettings.Removing(null, read)));
        Assert.True(await dynamo.RemoveAsync("tags"));
        Assert.False((await dynamo.GetAsync("tags")).IsFound);

        var session = dynamo.Session();
        await session.ApplyAsync("tags", DynamoUpdate.Add("own"));
        await dynamo.ApplyAsync("tags", DynamoUpdate.Add("unseen"));
        await session.DeleteAsync("tags");
        Assert.False((await dynamo.GetAsync("tags")).IsFound);

        async Task<TimeSpan?> TtlAfterUpdateAsync(string bucket, TimeSpan ttl)
        {
            var texts = dynamo.Bucket(bucket, DynamoCodec.Text);
            await texts.OverwriteAsync("k", "a", new(Ttl: ttl));
            await texts.UpdateAsync("k", text => text + "b");
            return (await dynamo.GetAsync(new DynamoKey("k", bucket))).Metadata[0].Ttl;
        }
    }
}
