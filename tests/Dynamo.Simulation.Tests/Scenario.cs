using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests;

/// <summary>The kind of a run, beyond what its seed draws.</summary>
public sealed record Scenario
{
    public static readonly Scenario Usual = new();

    private static readonly Dictionary<string, Scenario> ByName = new()
    {
        ["usual"] = Usual,
        ["reaps"] = new() { Reaps = true },
        ["strict"] = new() { IsStrict = true },
        ["changes-ring"] = new() { ChangesRing = true },
        ["resends-puts"] = new() { ResendsPuts = true },
        ["clock-bucket"] = new() { HasClockBucket = true },
        ["reaps-and-changes-ring"] = new() { Reaps = true, ChangesRing = true },
        ["bursts"] = new() { WritesInBursts = true, ChangesRing = true },
        ["everything"] = new() { IsEverything = true, ChangesRing = true, HasClockBucket = true },
    };

    public static IEnumerable<string> Names => ByName.Keys;

    /// <summary>The scenario of a seed when all are searched: every second seed runs everything, the others the special cases in turn.</summary>
    public static string NameFor(int seed) => seed % 2 == 0 ? "everything" : ByName.Keys.ElementAt(seed / 2 % (ByName.Count - 1));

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

    public bool KeepsLog { get; init; }

    /// <summary>Operators join, remove and replace nodes during the run.</summary>
    public bool ChangesRing { get; init; }

    public bool ResendsPuts { get; init; }

    /// <summary>Clients make several writes at once, which share their messages and their coordination.</summary>
    public bool WritesInBursts { get; init; }

    /// <summary>
    /// Many deletes, a short grace, and chaos that alternates with calm: tombstones are reaped during chaos and after it, until none is left. Requests are
    /// shorter than the grace, as the setting demands.
    /// </summary>
    public bool Reaps { get; init; }

    /// <summary>
    /// Requests ask for two primaries, and no store loses anything: then each get shows all writes acknowledged before it began.
    /// </summary>
    public bool IsStrict { get; init; }

    /// <summary>Most keys, which are few, are in a last-write-wins bucket.</summary>
    public bool HasClockBucket { get; init; }

    /// <summary>
    /// All faults, some aimed at work in progress, while the ring changes; a cluster whose shape the seed draws; data types, values that expire, conditional puts,
    /// hedged gets and resent puts.
    /// </summary>
    public bool IsEverything { get; init; }

    /// <summary>Dots are reused only where one store often meets one key: few nodes, few keys, and a tail to lose.</summary>
    public bool IsCrowded => Storage == StorageMutation.ReusesStoreId;

    /// <summary>What the seed decides: every third run of everything reaps tombstones during chaos.</summary>
    public Scenario Drawn(Random random) => IsEverything ? this with { Reaps = random.Next(3) == 0 } : this;

    public TimeSpan Grace => Reaps ? TimeSpan.FromSeconds(4) : TimeSpan.FromSeconds(8);

    public int Keys => IsCrowded ? 2 : IsEverything ? 12 : Reaps ? 20 : HasClockBucket ? 3 : 6;

    public int RequestsPerClient => IsEverything ? (Reaps ? 40 : 80) : Reaps || WritesInBursts ? 50 : ChangesRing ? 120 : 60;

    public TimeSpan MaxPause => TimeSpan.FromMilliseconds(IsEverything ? (Reaps ? 1000 : 300) : Reaps ? 1500 : WritesInBursts ? 500 : HasClockBucket ? 60 : 200);
}
