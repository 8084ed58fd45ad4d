namespace Dynamo.Hosting.Tests;

/// <summary>With a budget of 512, trims start at 384 and need a growth of 8.</summary>
public sealed class TrimPolicyTests
{
    [Fact]
    public void A_process_far_below_its_budget_is_not_trimmed() => Assert.Empty(TrimsAt(freed: 0, 100, 200, 383));

    [Fact]
    public void A_process_that_stays_large_is_trimmed_again_only_after_it_has_grown() =>
        Assert.Equal([600, 608], TrimsAt(freed: 0, 600, 600, 607, 608, 608));

    [Fact]
    public void Growth_counts_from_the_size_after_the_trim() =>
        Assert.Equal([450, 408], TrimsAt(freed: 50, 450, 407, 408));

    [Fact]
    public void Growth_counts_from_a_later_low() => Assert.Equal([500, 408], TrimsAt(freed: 0, 500, 400, 408));

    private static List<long> TrimsAt(long freed, params long[] sizes)
    {
        var (rss, trims) = (0L, new List<long>());
        var policy = new TrimPolicy(budget: 512, () => rss, () =>
        {
            trims.Add(rss);
            rss -= freed;
        });
        foreach (var size in sizes)
        {
            rss = size;
            policy.Check();
        }
        return trims;
    }
}
