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
}
