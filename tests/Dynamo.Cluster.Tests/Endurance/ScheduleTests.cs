namespace Dynamo.Cluster.Tests.Endurance;

[Trait("Level", "Quick")]
public sealed class ScheduleTests
{
    private static readonly Schedule TwoHours = new(120);

    [Fact]
    public void Every_run_of_ten_minutes_or_more_meets_each_kind() => Assert.All(
        Enumerable.Range(10, 120),
        minutes => Assert.Equal(Enum.GetValues<ClusterEvent>(), EventsOf(new(minutes), 1, minutes).Distinct().Order()));

    [Fact]
    public void The_upgrade_comes_first_and_only_once() =>
        Assert.Equal([1], Enumerable.Range(1, 120).Where(minute => TwoHours.EventOf(minute) == ClusterEvent.Upgrade));

    [Fact]
    public void The_compared_quarters_of_two_hours_have_the_same_ten_events()
    {
        Assert.Equal(10, EventsOf(TwoHours, 31, 30).Length);
        Assert.Equal(EventsOf(TwoHours, 31, 30), EventsOf(TwoHours, 91, 30));
    }

    [Fact]
    public void Each_leave_follows_a_join() => Assert.All(
        EventsOf(TwoHours, 1, 120).Where(kind => kind is ClusterEvent.Join or ClusterEvent.Leave).Chunk(2),
        pair => Assert.Equal([ClusterEvent.Join, ClusterEvent.Leave], pair));

    [Theory]
    [InlineData("Kill", new[] { 2, 3, 4 })]
    [InlineData("Restart", new[] { 2, 3, 4 })]
    [InlineData("Pause", new[] { 0, 1, 2, 3, 4 })]
    [InlineData("Partition", new[] { 0, 1, 2, 3, 4 })]
    public void The_watched_nodes_are_paused_and_cut_off_but_never_restarted(string kind, int[] targets)
    {
        var minutes = Enumerable.Range(1, 120).Where(minute => $"{TwoHours.EventOf(minute)}" == kind);
        Assert.Equal(targets, minutes.Select(TwoHours.TargetOf).Distinct().Order());
    }

    private static ClusterEvent[] EventsOf(Schedule schedule, int first, int count) =>
        [.. Enumerable.Range(first, count).Select(schedule.EventOf).OfType<ClusterEvent>()];
}
