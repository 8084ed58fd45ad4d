using Dynamo.Storage.Disk;

namespace Dynamo.Storage.Tests;

public sealed class RecoveryTests
{
    public static TheoryData<string> Cases =>
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "recovery.txt")).Where(line => line is [not '#', ..])];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Each_finding_has_its_step(string line)
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var (phase, finding) = (Enum.Parse<StorePhase>(words[0]), Enum.Parse<Finding>(words[1]));
        foreach (var isMarked in Values(words[2]))
            foreach (var canCopy in Values(words[3]))
                Assert.Equal(words[4], Recovery.Next(phase, finding, isMarked, canCopy).ToString());

        static bool[] Values(string word) => word == "*" ? [true, false] : [word == "yes"];
    }

    [Fact]
    public void A_disk_is_slow_while_a_commit_is_stuck_or_after_two_slow_ones()
    {
        var timer = new CommitTimer();
        timer.Begin(0);
        Assert.Equal((null, 4000), (timer.SlowCommitMs(500), timer.SlowCommitMs(4000)));
        timer.End(5000);
        Assert.Null(timer.SlowCommitMs(5000));
        Assert.Equal((0, 0), (timer.ExpectedMs(5000), timer.AgeMs(5000)));
        timer.Begin(5000);
        Assert.Equal((5000, 1), (timer.ExpectedMs(5001), timer.AgeMs(5001)));
        timer.End(6500);
        Assert.Equal((1500, null), (timer.SlowCommitMs(7000), timer.SlowCommitMs(70_000)));
        timer.Begin(7000);
        timer.End(7002);
        Assert.Null(timer.SlowCommitMs(7002));
    }
}
