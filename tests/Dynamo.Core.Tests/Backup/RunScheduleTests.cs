using Dynamo.Core.Backup;

namespace Dynamo.Core.Tests.Backup;

public sealed class RunScheduleTests
{
    private readonly RunSchedule _schedule = new(TimeSpan.FromSeconds(10));

    [Fact]
    public void A_run_is_renewed_daily_and_for_a_returned_node_after_a_quarter_of_an_hour()
    {
        Assert.True(IsDue(0));
        _schedule.NoteRun(TimeSpan.Zero);

        Assert.Equal([false, true], [IsDue(86_399), IsDue(86_400)]);
        Assert.Equal([false, true], [IsDue(899, hasNodeReturned: true), IsDue(900, hasNodeReturned: true)]);
    }

    [Fact]
    public void Three_failed_points_in_a_row_end_a_run_and_failed_backups_are_repeated_ever_later()
    {
        _schedule.NoteRun(TimeSpan.Zero);
        foreach (var isStored in new[] { false, true, false, false }) _schedule.NotePoint(isStored);
        Assert.False(IsDue(1));
        _schedule.NotePoint(isStored: false);
        Assert.True(IsDue(1));

        foreach (var pause in new[] { 10, 20, 40, 80, 160, 320, 640, 900, 900 })
        {
            _schedule.NoteFailedBackup(TimeSpan.Zero);
            Assert.Equal([false, true], [IsDue(pause - 1), IsDue(pause)]);
        }
    }

    private bool IsDue(int second, bool hasNodeReturned = false) => _schedule.IsDue(TimeSpan.FromSeconds(second), hasNodeReturned);
}
