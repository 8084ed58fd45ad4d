using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>No node refuses a peer or sets its records aside in a healthy procedure, whatever came before it.</summary>
[Trait("Level", "Soak")]
public sealed class HealthyProcedureTests
{
    private static readonly Dictionary<string, Action<HealthyProcedures>> Pasts = new()
    {
        ["a first boot"] = _ => { },
        ["a restore"] = run => run.Restore(),
        ["a start from copies"] = run => run.StartFromCopies(),
    };

    private static readonly Dictionary<string, Action<HealthyProcedures>> Procedures = new()
    {
        ["a join"] = run => run.Join(),
        ["a join after a missed restore"] = run => run.JoinAfterMissedRestore(isStaged: false),
        ["a staged join after a missed restore"] = run => run.JoinAfterMissedRestore(isStaged: true),
        ["a replaced disk"] = run => run.ReplaceDisk(),
        ["a replaced node"] = run => run.ReplaceNode(),
        ["two restores with a member down"] = run => run.RestoreTwiceWithMemberDown(),
        ["copies with a late node"] = run => run.StartFromCopiesWithLateNode(),
        ["copies with an empty node"] = run => run.StartFromCopiesWithEmptyNode(),
        ["two copies rejoin"] = run => run.RejoinAsCopies(),
        ["a copy and an empty node rejoin"] = run => run.RejoinAsCopyAndEmptyNode(),
        ["volumes return"] = run => run.ReturnVolumes(grows: false),
        ["volumes return to other founders"] = run => run.ReturnVolumes(grows: true),
        ["a rename"] = run => run.Rename(),
    };

    public static TheoryData<string, string, int> Cases
    {
        get
        {
            var cases = new TheoryData<string, string, int>();
            foreach (var past in Pasts.Keys)
                foreach (var procedure in Procedures.Keys) cases.Add(past, procedure, cases.Count + 1);
            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void No_peer_is_refused(string past, string procedure, int seed) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(seed), DisasterSite.OptionsOf(nodes: 3, hasSingle: false));
        var site = DisasterSite.Open(cluster);
        var run = new HealthyProcedures(site);
        site.Work(4);

        Pasts[past](run);
        Procedures[procedure](run);
        site.Work(4);
        site.Settle();

        Assert.True(cluster.World.RefusedIds is [], string.Join('\n', cluster.World.RefusedIds));
        Assert.Empty(site.Ledger.Violations);
        Assert.All(cluster.Members, node => Assert.Equal(0, node.Engine!.SetAside));
        Assert.All(site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));
    });
}
