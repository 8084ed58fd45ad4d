using Dynamo.Client.Proxy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class CallTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_route_knows_of_the_node_that_the_call_began_at(bool wasAskedWhileItWaited)
    {
        var put = new PutRequest(0, StorageKey.Of("k"), Context: default, Value: default, IsDelete: false, WriteId: 1, QuorumOverrides.None, 0);
        var call = new Call<PutResult>(put, ResultForm.Put, new DynamoClientOptions { AttemptTimeout = 2 * Second }, timeout: 11 * Second, made: TimeSpan.Zero);
        if (wasAskedWhileItWaited) Assert.False(call.MayHaveTakenEffect);

        call.Began = Second;
        Assert.Equal(9 * Second, call.BeginAt(Given.N2));

        Assert.True(call.MayHaveTakenEffect);
        Assert.Equal(Given.N2, Assert.Single(call.Route.Tried));
        Assert.Equal((false, true), (call.Route.IsDue(2.9 * Second), call.Route.IsDue(3 * Second)));
    }
}
