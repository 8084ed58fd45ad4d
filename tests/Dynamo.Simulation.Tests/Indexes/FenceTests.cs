using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class FenceTests
{
    [Fact]
    public void A_restore_that_loses_its_contact_ends_its_fence_at_another_node() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, FenceCourses.Options);

        Assert.Empty(FenceCourses.LoseContactOfRestore(run));
    });

    [Fact]
    public void A_drop_of_all_entries_deletes_nothing_unless_a_majority_has_its_fence() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, FenceCourses.Options);

        Assert.StartsWith(
            "nothing was dropped: partition 0 has no majority without n2, n3,", FenceCourses.DropEntriesInMinority(run));
    });

    [Fact]
    public void A_restore_fences_the_nodes_that_its_contact_cannot_reach() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, FenceCourses.Options);

        Assert.Equal([true, true, true], FenceCourses.FenceThroughCutOffNode(run));
    });
}
