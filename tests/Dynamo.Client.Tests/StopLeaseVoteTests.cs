using Dynamo.Client.Admin;

namespace Dynamo.Client.Tests;

public sealed class StopLeaseVoteTests
{
    [Fact]
    public void A_tentative_lease_lasts_eight_timeouts_and_ends_even_if_the_timeout_does_not()
    {
        Assert.Equal(TimeSpan.FromSeconds(16), StopLeaseVote.TentativeDurationFor(TimeSpan.FromSeconds(2)));
        Assert.Equal(8 * DynamoClient.LongestTimeout, StopLeaseVote.TentativeDurationFor(TimeSpan.MaxValue));
    }
}
