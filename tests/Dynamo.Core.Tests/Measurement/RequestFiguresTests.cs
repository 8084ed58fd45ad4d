using Dynamo.Core.Measurement;

namespace Dynamo.Core.Tests.Measurement;

public sealed class RequestFiguresTests
{
    [Fact]
    public void A_latency_belongs_to_the_first_class_whose_bound_it_does_not_exceed()
    {
        var nearBounds = LatencyClasses.BoundsMs.SelectMany(_ => new[] { -1, 0, 1 }, (ms, ticks) => TimeSpan.FromMilliseconds(ms) + TimeSpan.FromTicks(ticks));
        Assert.All(
            [TimeSpan.MinValue, TimeSpan.Zero, .. nearBounds, TimeSpan.MaxValue],
            latency => Assert.Equal(LatencyClasses.BoundsMs.SkipLast(1).Count(ms => ms < latency.TotalMilliseconds), LatencyClasses.Of(latency)));
    }

    [Fact]
    public void A_percentile_is_within_the_class_of_the_exact_one() => Seeds.Run(200, random =>
    {
        var latencies = Latencies(random);
        var share = random.NextDouble();
        var exact = latencies.Order().ElementAt((int)Math.Max(1, Math.Ceiling(latencies.Length * share)) - 1);
        var c = LatencyClasses.Of(exact);
        Assert.InRange(exact.TotalMilliseconds, c == 0 ? 0 : LatencyClasses.BoundsMs[c - 1], LatencyClasses.BoundsMs[c]);
        Assert.InRange(Read(latencies).PercentileMs(share), c == 0 ? 0 : LatencyClasses.BoundsMs[c - 1], LatencyClasses.BoundsMs[c]);
    });

    [Fact]
    public void The_figures_between_two_readings_are_those_of_the_requests_between_them() => Seeds.Run(200, random =>
    {
        var (before, between) = (Latencies(random), Latencies(random));
        Assert.Equal(Read(between).Latencies.ToArray(), Read([.. before, .. between]).Since(Read(before)).Latencies.ToArray());
        Assert.Equal(between.Length, Read([.. before, .. between]).Since(Read(before)).Gets);
        Assert.Equal(Read([.. before, .. between]).Latencies.ToArray(), Read(before).Plus(Read(between)).Latencies.ToArray());
    });

    [Fact]
    public void After_a_restart_the_figures_are_those_since_then()
    {
        var now = Read([TimeSpan.FromMilliseconds(1)]);
        Assert.Equal(now, now.Since(Read([TimeSpan.Zero, TimeSpan.FromHours(1)])));
        Assert.Equal(0, RequestFigures.None.PercentileMs(0.99));
    }

    private static TimeSpan[] Latencies(Random random) =>
        [.. Enumerable.Range(0, random.Next(1, 50)).Select(_ => TimeSpan.FromMilliseconds(Math.Pow(10, (random.NextDouble() * 6.9) - 2)))];

    private static RequestFigures Read(TimeSpan[] latencies)
    {
        var counts = new long[LatencyClasses.BoundsMs.Length];
        foreach (var latency in latencies) counts[LatencyClasses.Of(latency)]++;
        return new RequestFigures(latencies.Length, 0, 0, [.. counts]);
    }
}
