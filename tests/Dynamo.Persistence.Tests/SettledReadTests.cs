using Dynamo.Client;

namespace Dynamo.Persistence.Tests;

/// <summary>What the journal needs from coordinators.</summary>
[Collection(nameof(SharedCluster))]
public sealed class SettledReadTests(SharedCluster cluster)
{
    private static readonly RequestSettings Settled = Store.MajorityRecords.Settled;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_value_on_one_replica_is_on_a_majority_under_its_own_dot_once_it_is_read(bool isQuery)
    {
        var key = new DynamoKey($"{Guid.NewGuid()}", "settled") { Sort = "s" };
        var put = await cluster.Client.PutAsync(key, new byte[1], DynamoContext.None, new(N: 1));
        GetResult? got = null;
        // A majority may lack the one replica.
        for (var attempt = 0; got is not { IsFound: true }; attempt++)
        {
            var client = cluster.Nodes.ClientAt(cluster.Nodes.Nodes[attempt % 3]);
            got = !isQuery ? await client.GetAsync(key, Settled)
                : (await client.QueryPageAsync(new(key with { Sort = null }), "", Settled)).Items.SingleOrDefault()?.Result;
        }

        Assert.True(got.IsSettled);
        Assert.Equal(put.Context, got.Context);
        await using var admin = Client.Admin.DynamoAdmin.Open();
        var replicas = await admin.ExplainAsync(cluster.Nodes.ClientOptions.Contacts[0], key, TimeSpan.FromMinutes(1));
        Assert.InRange(replicas.Replicas.Count(replica => replica.Report is { Digest: not 0 }), 2, 3);
    }

    [Fact]
    public async Task Other_majority_reads_are_not_settled()
    {
        var key = new DynamoKey("plain", "settled") { Sort = "s" };
        await cluster.Client.PutAsync(key, new byte[1], DynamoContext.None, RequestSettings.Majority);
        Assert.False((await cluster.Client.GetAsync(key, RequestSettings.Majority)).IsSettled);
        var page = await cluster.Client.QueryPageAsync(new(key with { Sort = null }), "", RequestSettings.Majority);
        Assert.False(Assert.Single(page.Items).Result.IsSettled);
    }
}
