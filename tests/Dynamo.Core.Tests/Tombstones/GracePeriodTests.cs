using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Tombstones;

public sealed class GracePeriodTests
{
    [Fact]
    public void A_commit_is_aged_one_grace_period_after_it_was_first_seen()
    {
        var grace = new GracePeriod(TimeSpan.FromSeconds(60));
        (int Second, long LastCommit)[] seen = [(100, 7), (130, 9), (159, 12), (160, 12), (189, 15), (190, 15), (900, 20)];
        Assert.Equal([0, 0, 0, 7, 7, 9, 15], seen.Select(s => grace.Advance(TimeSpan.FromSeconds(s.Second), s.LastCommit)).ToArray());
    }
}
