using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>The kind of a run, beyond what its seed draws.</summary>
public sealed record Scenario
{
    public const string SwarmName = "swarm";

    public static readonly Scenario Usual = new();

    private static readonly Dictionary<string, Scenario> ByName = new()
    {
        ["usual"] = Usual,
        ["reaps"] = new() { Reaps = true, Focus = Step.Delete },
        ["strict"] = new() { IsStrict = true },
        ["changes-ring"] = new() { ChangesRing = true, ChangesN = true },
        ["stale-rings"] =
            new() { Nodes = 4, IsStrict = true, ChangesRing = true, SplitsViews = true, Faults = [Fault.ClockJump] },
        ["changes-n"] = new() { IsStrict = true, ChangesN = true },
        ["resends-puts"] = new() { ResendsPuts = true },
        ["clock-bucket"] = new() { Nodes = 3, Focus = Step.LastWrite, Faults = [Fault.Crash, Fault.FullDisk] },
        ["data-types"] = new() { Nodes = 3, Focus = Step.OwnData },
        ["resends-updates"] = new() { Nodes = 3, Focus = Step.OwnData, ResendsPuts = true },
        ["drops"] = new() { Focus = Step.Scratch, Faults = [Fault.Crash, Fault.CutOff] },
        ["backups"] = new() { BacksUp = true, Restores = true, ChangesRing = true, ChangesN = true },
        ["restores"] =
            new() { BacksUp = true, Restores = true, ChangesRing = true, ChangesN = true, Faults = [Fault.SlowDisk, Fault.Crash] },
        ["points"] = new() { StoresPoints = true, Reaps = true, Focus = Step.Delete, ChangesRing = true },
        ["points-of-all-keys"] = new() { StoresPoints = true, Undoes = true, ChangesRing = true, ChangesN = true },
        ["sessions"] = new() { HasSessions = true },
        ["grants"] = new() { Nodes = 4, HasTenant = true },
        ["journals"] = new() { HasJournals = true },
        ["locks"] = new() { Nodes = 3, Focus = Step.Lock, Faults = [Fault.Crash, Fault.FullDisk, Fault.Cut] },
        ["refills"] = new() { Nodes = 3, Faults = [Fault.LostDisk, Fault.Crash, Fault.Cut] },
        ["sheds-load"] = new() { Focus = Step.Race, Faults = [Fault.Overload] },
        ["reaps-and-changes-ring"] = new() { Reaps = true, Focus = Step.Delete, ChangesRing = true, ChangesN = true },
        ["bursts"] = new() { Focus = Step.Batch, ChangesRing = true },
        ["exports"] = new() { Focus = Step.Export, ChangesN = true },
        ["queries"] = new() { Focus = Step.Query, ChangesRing = true, ChangesN = true },
        ["feeds"] = new() { HasAbsentConsumer = true, Reaps = true, Focus = Step.Delete },
        ["indexes"] = new() { HasIndex = true },
        ["linearizable"] = new() { HasRegisters = true, FocusesOnRegisters = true },
        ["applications"] = new()
        {
            HasApplications = true,
            Nodes = 4,
            ChangesRing = true,
            Faults = [Fault.Crash, Fault.Pause, Fault.Cut, Fault.CutOff, Fault.SlowDisk],
        },
        ["spread-commits"] = new() { HasRegisters = true, StrikesSpreadCommits = true, Focus = Step.OwnData },
        ["lasting"] = new() { HasLastingFaults = true },
        ["lasting-registers"] = new() { HasLastingFaults = true, HasRegisters = true },
        ["hung-disks"] = new()
        {
            HasLastingFaults = true,
            HangsDisk = true,
            HasRegisters = true,
            Focus = Step.OwnData,
            Faults = [Fault.SlowDisk, Fault.StalledDisk, Fault.Crash, Fault.Pause],
        },
        ["declared-indexes"] = new() { HasIndex = true, IsIndexDeclared = true, Nodes = 4, ChangesRing = true },
        ["full-disks"] = new() { HasLastingFaults = true, Nodes = 4, Lasting = (Dead: 0, Full: 2), Faults = [Fault.SlowDisk] },
        ["dead-pairs"] =
            new() { HasLastingFaults = true, Quorum = new(4, 2, 3), Lasting = (Dead: 2, Full: 0), Faults = [Fault.Crash, Fault.Cut] },
        ["small-rings"] = new() { Nodes = 3, ChangesRing = true, Faults = [Fault.Crash, Fault.SlowDisk, Fault.LostDisk] },
        ["removals"] = new() { Quorum = new(4, 2, 3), ChangesRing = true, Faults = [Fault.Crash, Fault.SlowDisk] },
        ["losses"] = new() { Nodes = 3, StallsRepair = false, Faults = [Fault.LostDisk, Fault.OldDisk, Fault.BadBlock] },
        ["moving-drops"] = new() { Focus = Step.Scratch, ChangesRing = true, Faults = [Fault.SlowDisk, Fault.NoRoom] },
        ["pauses"] =
            new() { HasLastingFaults = true, Lasting = (Dead: 1, Full: 0), PausesSurvivors = true, Faults = [Fault.SlowDisk] },
        ["restarts"] = new() { RestartsNodes = true, Faults = [Fault.SlowDisk, Fault.ClockJump] },
        ["linked"] = new() { Sites = 2, Partitions = 8 },
        ["operators"] = new() { IsOperated = true },
        ["disasters"] = new() { HasDisasters = true },
        [SwarmName] = new() { IsSwarm = true },
        ["fleet"] = new()
        {
            IsFleet = true,
            Nodes = 30,
            Partitions = 64,
            Zones = 3,
            Reaps = true,
            Focus = Step.Delete,
            StallsRepair = false,
            Faults = [Fault.SlowDisk],
        },
    };

    public static IReadOnlyList<string> Names { get; } = [.. ByName.Keys];

    /// <summary>
    /// The scenario of a seed when all are searched: four seeds for the swarm, and then four for the others in turn. The
    /// turn shifts after every fourth round, so that no scenario is tied to one message path (<see cref="SimWorld.HasFastPath"/>).
    /// </summary>
    public static string NameFor(int seed)
    {
        if (seed / 4 % 2 == 0) return SwarmName;
        string[] others = [.. Names.Where(name => name != SwarmName)];
        var turn = (seed / 8 * 4) + (seed % 4);
        return others[(turn + (turn / others.Length / 4)) % others.Length];
    }

    public static Scenario Named(string name) => Find(name) ?? throw new ArgumentException($"no scenario is called {name}", nameof(name));

    /// <param name="name">A scenario's name, and if a rule is to be broken, a + and the mutation's name.</param>
    public static Scenario? Find(string name) => name.Split('+') switch
    {
        [var plain] => ByName.GetValueOrDefault(plain),
        [var plain, var rule] when ByName.TryGetValue(plain, out var found) && Enum.TryParse<WireMutation>(rule, out var wire) => found with { Wire = wire },
        [var plain, var rule] when ByName.TryGetValue(plain, out var found) && Enum.TryParse<StorageMutation>(rule, out var storage) => found with { Storage = storage },
        _ => null,
    };

    public StorageMutation Storage { get; init; }

    public WireMutation Wire { get; init; }

    /// <summary>The run may end at the first violation of this rule.</summary>
    public Rule? Sought { get; init; }

    public bool KeepsLog { get; init; }

    /// <summary>Operators join, remove and replace nodes during the run.</summary>
    public bool ChangesRing { get; init; }

    /// <inheritdoc cref="ViewSplitter"/>
    public bool SplitsViews { get; init; }

    /// <summary>What those operators draw from.</summary>
    public IReadOnlyList<OperatorAction> RingActions { get; init; } = RingOperator.UsualActions;

    /// <summary>The number of data centres; see <see cref="Links.LinkedSites"/>.</summary>
    public int Sites { get; init; } = 1;

    /// <summary>The buckets that stay in the first data centre.</summary>
    public IReadOnlyList<string> LocalBuckets { get; init; } = [];

    /// <summary>One data centre is destroyed or unlinked.</summary>
    public bool LosesSite { get; init; }

    /// <inheritdoc cref="Links.OperatedRun"/>
    public bool IsOperated { get; init; }

    /// <inheritdoc cref="Disasters.DisasterRun"/>
    public bool HasDisasters { get; init; }

    /// <inheritdoc cref="Liveness.LastingFaults"/>
    public bool HasLastingFaults { get; init; }

    /// <inheritdoc cref="Liveness.LastingFaults.HangDisk"/>
    public bool HangsDisk { get; init; }

    /// <inheritdoc cref="Liveness.Fleet"/>
    public bool IsFleet { get; init; }

    /// <inheritdoc cref="Liveness.RollingRestart"/>
    public bool RestartsNodes { get; init; }

    /// <inheritdoc cref="SimOptions.IsVolatile"/>
    public bool IsVolatile { get; init; }

    /// <inheritdoc cref="SimOptions.HoldsLevel"/>
    public bool HoldsLevel { get; init; }

    /// <summary>That node is restarted without the hold during the run.</summary>
    public bool ReleasesHold { get; init; }

    /// <inheritdoc cref="SimOptions.HasLateFounder"/>
    public bool HasLateFounder { get; init; }

    public bool ResendsPuts { get; init; }

    public bool ChangesN { get; init; }

    /// <inheritdoc cref="Journals.JournalUsers"/>
    public bool HasJournals { get; init; }

    /// <inheritdoc cref="Linearizable.Applications"/>
    public bool HasApplications { get; init; }

    public bool HasSessions { get; init; }

    /// <summary>The first site has a linearizable bucket, with <see cref="RegisterWorker"/>s.</summary>
    public bool HasRegisters { get; init; }

    /// <summary>Nearly all requests are theirs, and the seed draws the ring, its changes and the reaping.</summary>
    public bool FocusesOnRegisters { get; init; }

    /// <summary>Coordinators' commits stall, fail or are lost after the other replicas have got the write.</summary>
    public bool StrikesSpreadCommits { get; init; }

    /// <inheritdoc cref="Tenant"/>
    public bool HasTenant { get; init; }

    /// <inheritdoc cref="IndexUser"/>
    public bool HasIndex { get; init; }

    public bool HasItems { get; init; } = true;

    public bool HasDataTypes { get; init; } = true;

    public bool HasTtls { get; init; } = true;

    /// <inheritdoc cref="Mirror"/>
    public bool HasFeed { get; init; } = true;

    /// <summary>dynamo.bucket.conflicts</summary>
    public ConflictMode DefaultConflicts { get; init; }

    public int Partitions { get; init; } = 16;

    /// <inheritdoc cref="Shape.Zones"/>
    public int Zones { get; init; }

    public bool Drops { get; init; } = true;

    /// <inheritdoc cref="Backups.BackupOperator"/>
    public bool BacksUp { get; init; }

    /// <inheritdoc cref="Backups.BackupOperator.Prunes"/>
    public bool Prunes { get; init; }

    /// <inheritdoc cref="Backups.PointOperator"/>
    public bool StoresPoints { get; init; }

    /// <summary>The run ends with an undo on the healed cluster.</summary>
    public bool Undoes { get; init; }

    /// <inheritdoc cref="Backups.RestoreOperator"/>
    public bool Restores { get; init; }

    /// <inheritdoc cref="Backups.Rebuild"/>
    public bool Rebuilds { get; init; }

    /// <inheritdoc cref="Liveness.StopProbe"/>
    public bool AsksCanStop { get; init; }

    /// <summary>The feed's consumer is away for about its retention, so clocks must keep to dynamo.clock.max-skew.</summary>
    public bool HasAbsentConsumer { get; init; }

    /// <inheritdoc cref="IndexUser.IsDeclared"/>
    public bool IsIndexDeclared { get; init; }

    public int MaxSkewMs => Focus == Step.LastWrite ? 60_000
        : HasAbsentConsumer || HasIndex || HasApplications || HasGoodClocks ? 100 : 5000;

    /// <summary>Wrong clocks excuse an expiry that is seconds off, so half of the runs have none.</summary>
    public bool HasGoodClocks { get; init; }

    /// <summary>Of every bucket; null: the default, or what the seed draws.</summary>
    public QuorumRules? Quorum { get; init; }

    /// <summary>The smallest ring that operators leave: enough nodes for any R or W that the run may draw.</summary>
    public int MinNodes => IsSwarm ? Math.Min(Nodes, 3) : ChangesN ? 4 : ChangesRing && Sites == 1 ? Quorum?.W ?? 2 : 3;

    /// <summary>The nodes that stay dead and the disks that stay full; null: the seed draws them.</summary>
    public (int Dead, int Full)? Lasting { get; init; }

    /// <summary>The other nodes are paused while those die; otherwise the seed decides that.</summary>
    public bool PausesSurvivors { get; init; }

    /// <summary>In most runs, repairs and refills stall for seconds at a time.</summary>
    public bool StallsRepair { get; init; } = true;

    /// <summary>Three nodes have no fallbacks, so even sloppy quorums must overlap.</summary>
    public int Nodes { get; init; } = 5;

    /// <inheritdoc cref="Workload.Focus"/>
    public Step? Focus { get; init; }

    public IReadOnlyList<Fault> Faults { get; init; } = Enum.GetValues<Fault>();

    /// <summary>No fault makes a node look down.</summary>
    public bool KeepsNodesUp => Faults is [Fault.Overload] && !ReleasesHold;

    public bool IsMutant => Wire != WireMutation.None || Storage != StorageMutation.None;

    /// <summary>
    /// Many deletes, a short grace, and chaos that alternates with calm: tombstones are reaped during chaos and after it, until none is left. Requests are
    /// shorter than the grace, as the setting demands.
    /// </summary>
    public bool Reaps { get; init; }

    /// <summary>All requests have PR = R and PW = W.</summary>
    public bool IsStrict { get; init; }

    /// <summary>A short run in the world that <see cref="SwarmDraw"/> draws. Some faults aim at work in progress.</summary>
    public bool IsSwarm { get; init; }

    /// <summary>A script has set the options, and the seed draws none of them.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Dots are reused only where one store often meets one key: few nodes, few keys, and a tail to lose.</summary>
    public bool IsCrowded => Storage == StorageMutation.ReusesStoreId;

    public Scenario Drawn(Random random) =>
        IsPinned ? this
        : IsSwarm ? SwarmDraw.Of(this, random)
        : Sites > 1 ? Links.LinkedSites.Draw(this, random)
        : FocusesOnRegisters ? this with
        {
            Nodes = random.Next(3, 6),
            Reaps = random.Next(3) == 0,
            ChangesRing = random.Next(2) == 0,
            ResendsPuts = random.Next(8) == 0,
            HasFeed = random.Next(3) == 0,
            BacksUp = random.Next(4) == 0,
            Rebuilds = true,
        }
        : StrikesSpreadCommits ? this with { Nodes = random.Next(3, 5), ChangesRing = random.Next(4) == 0 }
        : HasAbsentConsumer ? this with { ChangesRing = random.Next(4) == 0, ChangesN = random.Next(4) == 0 }
        : HasIndex ? this with { Reaps = random.Next(2) == 0, ChangesRing = random.Next(3) == 0 }
        : HangsDisk ? this with { Nodes = random.Next(3, 5) }
        : HasLastingFaults && HasRegisters ? this with
        {
            Nodes = random.Next(3, 5),
            Lasting = random.Next(2) == 0 ? (Dead: 0, Full: 2) : null,
        }
        : HasLastingFaults && Lasting is null ? this with
        {
            Nodes = random.Next(3, 6),
            IsVolatile = random.Next(6) == 0,
            HasLateFounder = random.Next(8) == 0,
        }
        // A changed N may be four.
        : RestartsNodes && random.Next(3, 6) is var nodes
            ? this with { Nodes = nodes, ChangesN = nodes > 3, IsVolatile = random.Next(4) > 0 }
        : HasJournals && (random.Next(2) == 0) is var backsUp ? this with
        {
            BacksUp = backsUp,
            Rebuilds = backsUp,
            Nodes = random.Next(4, 6),
            Reaps = random.Next(3) == 0,
            ChangesRing = random.Next(2) == 0,
            ChangesN = random.Next(2) == 0,
        }
        : IsCrowded ? this with { Nodes = 3, Focus = Step.Modify, Faults = [Fault.LostTail, Fault.Cut, Fault.CutOff] }
        : this;

    /// <summary>An idle cluster takes most of a run's CPU time, so more workers cost little, unless their steps are large.</summary>
    public int Workers => FocusesOnRegisters ? 1 : IsSwarm || StrikesSpreadCommits ? 4 : Sites > 1 ? 5
        : IsIndexDeclared || HasApplications ? 1 : HasJournals ? 2
        : HasTenant || HasIndex || Focus is Step.Export or Step.Race or Step.Batch ? 6 : 16;

    public int RegisterWorkers => FocusesOnRegisters ? 6 : HasRegisters ? 3 : 0;

    /// <summary>
    /// The same run with a linearizable bucket, unless a founder is missing.
    /// </summary>
    public Scenario WithRegisters() => HasLateFounder ? this : this with
    {
        HasRegisters = true,
        LocalBuckets = Sites > 1 ? [.. LocalBuckets, Workload.Registers] : LocalBuckets,
    };

    /// <summary>A request may take half of it, so the probes of slow disks need a long one.</summary>
    public TimeSpan Grace => TimeSpan.FromSeconds(Reaps ? 4 : HasLastingFaults && HasRegisters ? 24 : 8);

    /// <summary>The virtual time with faults and requests.</summary>
    public TimeSpan Length => TimeSpan.FromSeconds(IsSwarm ? (Reaps ? 35 : 12) : IsIndexDeclared ? 20 :
        KeepsNodesUp || HasLastingFaults ? 8 : IsFleet ? 15 : Reaps || ChangesRing ? 35 : RestartsNodes ? 50 : 25);

    public TimeSpan MaxPause => TimeSpan.FromMilliseconds(IsSwarm ? 300 : Reaps || ChangesRing ? 1200 : 600);
}
