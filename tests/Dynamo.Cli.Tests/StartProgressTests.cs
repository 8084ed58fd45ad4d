using Dynamo.Cli.Local;

namespace Dynamo.Cli.Tests;

public sealed class StartProgressTests
{
    private static readonly TimeSpan Limit = StartProgress.StallLimit;
    private readonly StartProgress _progress = new();

    [Fact]
    public void A_start_goes_on_for_as_long_as_its_steps_follow_each_other()
    {
        NodeStart[][] polls =
        [
            [Silent("n1", 0), Silent("n2", 0)], [Silent("n1", 1), Silent("n2", 0)], [Waiting("n1"), Silent("n2", 0)],
            [Waiting("n1"), Waiting("n2")], [InRing("n1", 1), Waiting("n2")], [InRing("n1", 1), InRing("n2", 2)],
            [InRing("n1", 3), InRing("n2", 3)],
        ];

        Assert.All(polls.Index(), poll => Assert.False(_progress.HasStalled(poll.Item, poll.Index * Limit)));
    }

    [Fact]
    public void A_node_that_does_no_work_stalls_the_start()
    {
        Assert.False(_progress.HasStalled([Silent("n1", 2)], TimeSpan.Zero));
        Assert.False(_progress.HasStalled([Silent("n1", 2.5)], Limit / 2));
        Assert.True(_progress.HasStalled([Silent("n1", 2.5)], Limit));
    }

    [Fact]
    public void Nodes_that_work_and_gossip_for_ever_without_agreeing_stall_it_too() => Assert.Contains(
        Enumerable.Range(0, 100),
        poll => _progress.HasStalled([Silent("n1", poll), InRing("n2", 2 * poll), InRing("n3", (2 * poll) + 1)], poll * Limit));

    private static NodeStart Silent(string name, double workSeconds) => new(name, TimeSpan.FromSeconds(workSeconds), null, false);

    private static NodeStart Waiting(string name) => new(name, TimeSpan.Zero, StateHash: 0, HasRing: false);

    private static NodeStart InRing(string name, int state) => new(name, TimeSpan.Zero, (ulong)state, HasRing: true);
}
