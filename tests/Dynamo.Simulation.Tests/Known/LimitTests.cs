using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Each script shows a limit of the manual. It breaks a rule, and only the limit's excuse lets that pass.</summary>
public sealed class LimitTests
{
    [Fact]
    public void A_read_misses_a_write_whose_only_primary_has_lost_its_disk() =>
        AssertExcused(MemberScripts.RefillBesideHints, Rule.StrictQuorums, Excuse.TooFewPrimaries);

    [Fact]
    public void A_lagging_replica_shows_a_put_that_the_context_has_forgotten() =>
        AssertExcused(ContextScripts.OutgrowContext, Rule.NoFalseSibling, Excuse.ForgottenPut);

    [Fact]
    public void A_site_that_starts_from_copies_gets_back_a_key_whose_delete_it_had_not_sent() =>
        AssertExcused(LinkScripts.RollBackUnsentDelete, Rule.DeletedStaysDeleted, Excuse.OldCopy);

    private static void AssertExcused(Func<SimulationRun> script, Rule rule, Excuse excuse)
    {
        var run = OwnThread.Run(script);

        Assert.Empty(run.Faults);
        Assert.NotEqual(0, Tally.Sum([run.Judged]).CountOf(rule, excuse));
    }
}
