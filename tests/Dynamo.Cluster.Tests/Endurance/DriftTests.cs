namespace Dynamo.Cluster.Tests.Endurance;

[Trait("Level", "Quick")]
public sealed class DriftTests
{
    private const int Minutes = Drift.MinJudgedMinutes;

    [Theory]
    [InlineData(120, true)]
    [InlineData(121, false)]
    [InlineData(80, true)]
    [InlineData(79, false)]
    public void The_last_quarter_must_be_within_a_fifth_of_the_second(double last, bool isLevel) =>
        Assert.Equal(isLevel, MemoryOf(minute => minute > 90 ? last : 100).IsLevel);

    [Fact]
    public void A_steady_leak_fails() => Assert.Single(Drift.Failing([MemoryOf(minute => 300 + (2 * minute))], Minutes));

    [Fact]
    public void A_cache_that_fills_in_the_first_quarter_is_no_leak() =>
        Assert.True(MemoryOf(minute => 10 * Math.Min(minute, 30)).IsLevel);

    [Fact]
    public void Brief_peaks_do_not_move_the_median() =>
        Assert.True(MemoryOf(minute => minute > 110 ? 1000 : 100).IsLevel);

    [Fact]
    public void A_short_run_is_not_judged() => Assert.Empty(Drift.Failing([MemoryOf(minute => minute)], Minutes - 1));

    [Fact]
    public void A_gauge_without_samples_fails()
    {
        var drifts = Drift.Of([], ["n1"], Minutes);
        Assert.NotEmpty(drifts);
        Assert.Equal(drifts, Drift.Failing(drifts, Minutes));
    }

    [Fact]
    public void One_node_does_not_hide_the_leak_of_another()
    {
        Sample[] samples = [.. SamplesOf("n1", _ => 100), .. SamplesOf("n2", minute => minute)];
        var memory = Drift.Of(samples, ["n1", "n2"], Minutes).Where(drift => drift.Gauge == Gauge.Memory);
        Assert.Equal("n2", Assert.Single(Drift.Failing(memory, Minutes)).Node);
    }

    private static Drift MemoryOf(Func<int, double> value) =>
        Drift.Of([.. SamplesOf("n1", value)], ["n1"], Minutes).Single(drift => drift.Gauge == Gauge.Memory);

    private static IEnumerable<Sample> SamplesOf(string node, Func<int, double> value) =>
        Enumerable.Range(1, Minutes).Select(minute => new Sample(minute, node, Gauge.Memory, value(minute)));
}
