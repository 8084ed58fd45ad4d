using Dynamo.Client.Admin;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>A change of a bucket for which the contact must ask a linked site that does not respond.</summary>
[Trait("Level", "Gate")]
public sealed class SilentSiteTests
{
    [Fact]
    public async Task Turning_linearizable_on_names_the_silent_site_and_not_the_contact()
    {
        await using var east = await TestCluster.StartAsync(1, new() { Hocon = "dynamo.links.timeout = 1m" });
        await using var west = await east.AddDatacenterAsync("west", nodes: 1);
        await using var admin = DynamoAdmin.Open();
        var contact = east.AddressOf(east.Nodes[0]);
        await admin.ClusterAsync(contact, Given.Long);
        west.CutLinks();

        var error = await Assert.ThrowsAsync<DynamoUnavailableException>(
            () => admin.SetLinearizableAsync(contact, "names", isLinearizable: true, TimeSpan.FromSeconds(3)));

        Assert.StartsWith("the linked data centre west did not confirm", error.Message, StringComparison.Ordinal);
        Assert.False(error.MayHaveTakenEffect);
    }
}
