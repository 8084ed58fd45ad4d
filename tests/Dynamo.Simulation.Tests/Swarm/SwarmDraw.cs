using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Swarm;

/// <summary>
/// Swarm testing: a seed draws which features, operators and faults its run has. Leaving some out lets the others meet
/// more often, and every pair meets in some run.
/// </summary>
internal static class SwarmDraw
{
    private static readonly int[] Founders = [1, 1, 2, 3, 3, 4, 4, 5, 5, 6, 7];
    private static readonly Step?[] Foci = [null, null, Step.Export, Step.Export, Step.Query, Step.Delete, Step.Batch, Step.Race];

    private static readonly OperatorAction[] RingActions =
    [
        OperatorAction.Join, OperatorAction.JoinSeveral, OperatorAction.Leave, OperatorAction.RemoveSeveral,
        OperatorAction.ForceRemove, OperatorAction.Replace, OperatorAction.Split,
    ];

    public static Scenario Of(Scenario swarm, Random random)
    {
        var sites = OneIn(3) ? 2 : 1;
        var hasIndex = !OneIn(3);
        var backsUp = OneIn(2);
        OperatorAction[] ringActions = OneIn(3) ? [] : Half(RingActions);
        var world = swarm with
        {
            Nodes = Any(Founders),
            Partitions = 8 << random.Next(3),
            Zones = OneIn(3) ? random.Next(2, 4) : 0,
            Sites = sites,
            LocalBuckets = sites == 1 ? [] : Half([Workload.Scratch, IndexUser.Bucket]),
            DefaultConflicts = OneIn(3) ? ConflictMode.LastWriteWins : ConflictMode.Siblings,
            HasItems = OneIn(2),
            HasDataTypes = OneIn(2),
            HasTtls = OneIn(2),
            HasFeed = OneIn(2),
            HasIndex = hasIndex,
            IsIndexDeclared = hasIndex && !OneIn(3),
            HasTenant = OneIn(3),
            HasJournals = OneIn(2),
            HasSessions = OneIn(4),
            Focus = Any(Foci),
            Reaps = OneIn(6),
            ChangesRing = ringActions.Length > 0,
            RingActions = ringActions,
            ChangesN = OneIn(3),
            Drops = OneIn(2),
            AsksCanStop = OneIn(2),
            BacksUp = backsUp,
            Prunes = backsUp && OneIn(2),
            Rebuilds = backsUp && !OneIn(4),
            Restores = OneIn(3),
            Faults = OneIn(6) ? [] : Half(Enum.GetValues<Fault>()),
            LosesSite = sites > 1 && OneIn(3),
            HoldsLevel = OneIn(4),
        };
        return world with { ReleasesHold = world.HoldsLevel && !OneIn(3) };

        bool OneIn(int chances) => random.Next(chances) == 0;
        T Any<T>(T[] choices) => choices[random.Next(choices.Length)];
        T[] Half<T>(T[] all) => Array.FindAll(all, _ => OneIn(2));
    }

    /// <summary>For the log of a run.</summary>
    public static string TextOf(Scenario world) => string.Join(' ', (string[])
    [
        .. from flag in typeof(Scenario).GetProperties() where flag.CanWrite && flag.GetValue(world) is true select flag.Name,
        $"{world.DefaultConflicts}; focus {world.Focus}; local {string.Join(',', world.LocalBuckets)};",
        $"ring {string.Join(',', world.RingActions)}; faults {string.Join(',', world.Faults)}",
    ]);

    /// <summary>The features that belong to a world as a whole, and to no key or application.</summary>
    public static IEnumerable<Feature> TopologyOf(Scenario world)
    {
        if (world.Nodes == 1) yield return Feature.OneFounder;
        if (world.HoldsLevel) yield return Feature.HeldLevel;
        if (world.Zones > 0) yield return Feature.Zones;
        if (world.Sites > 1) yield return Feature.LinkedSites;
        if (world.DefaultConflicts == ConflictMode.LastWriteWins) yield return Feature.LastWriteWins;
    }

    public static IEnumerable<Feature> FeaturesOf(Key key)
    {
        if (key.Sort is not null) yield return Feature.Items;
        if (key.IsTyped) yield return Feature.DataTypes;
        if (key.Bucket == Workload.Brief) yield return Feature.Ttl;
        if (key.Bucket == Workload.Registers) yield return Feature.Linearizable;
    }
}
