using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Buckets;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The nodes' programs over the course of a world.</summary>
internal enum Release
{
    Current,

    /// <summary>The current programs, founded with the feature level held.</summary>
    Held,

    /// <summary>The nodes start on the previous release, and are upgraded one by one.</summary>
    Upgraded,

    /// <summary>As <see cref="Upgraded"/>, with the feature level held.</summary>
    UpgradedHeld,
}

/// <summary>Where the callers of a <see cref="Burst"/> send their requests.</summary>
internal enum Hotspot { None, Key, Collection, Term }

internal enum Callers { Both, DotNet, Http }

/// <summary>
/// Everything that a seed decides about a world. Each value has its own random stream, so forcing one value changes only
/// those that depend on it.
/// </summary>
internal sealed class WorldDraw
{
    private const string NoFaults = "none";
    private readonly IReadOnlyDictionary<string, string> _forced;
    private readonly OrderedDictionary<string, string> _drawn = [];

    /// <param name="forced">Values by name, as <see cref="ToString"/> prints them.</param>
    /// <exception cref="FormatException">A forced name is unknown, or its value is impossible in this world.</exception>
    public WorldDraw(int seed, IReadOnlyDictionary<string, string> forced)
    {
        Seed = seed;
        _forced = forced;
        var hasFaults = forced.TryGetValue("faults", out var faults) ? faults != NoFaults : seed % 3 != 1;
        Nodes = Draw("nodes", hasFaults ? [1, 2, 3, 3, 3, 4, 5] : [1, 1, 1, 1, 2, 3, 3, 5], rare: [4]);
        Cpus = Draw("cpus", [1, 2, 8, 32]);
        Memory = Draw("memory", ["512MiB", "1GiB", "2GiB", "8GiB"]);
        Release = Draw("release", [.. Enumerable.Repeat(Release.Current, 4), .. Enum.GetValues<Release>()]);
        // A restart would empty the memory engine.
        string[] engines = ["rocksdb", "rocksdb", "rocksdb", "rocksdb", "sqlite"];
        Engine = Draw("engine", hasFaults || IsUpgraded ? engines : [.. engines, "memory"]);
        HasBlobs = Draw("blobs", [false, true]);
        HasTls = Draw("tls", [false, false, false, true]);
        Partitions = Draw("partitions", [8, 8, 16, 16, 16, 64, 64, 256]);
        InFlight = Draw("in-flight", [128, 256, 1000]);
        string[] quorums = Nodes switch
        {
            1 => ["1/1/1"],
            2 => ["2/1/2", "2/2/1", "2/2/2"],
            _ => ["3/2/2", "3/2/2", "3/2/2", "3/2/2", "3/1/3", "3/3/1"],
        };
        var quorum = Array.ConvertAll(Draw("quorum", quorums).Split('/'), int.Parse);
        Quorum = new(quorum[0], quorum[1], quorum[2]);
        Callers = Draw("callers", [Callers.Both, .. Enum.GetValues<Callers>()]);
        Hotspot = Draw("hotspot", Enum.GetValues<Hotspot>());
        Joins = Draw<bool>("join", Nodes < 5 ? [false, false, false, false, true] : [false]);
        Salvages = Draw<bool>("salvage", Engine != "memory" ? [false, false, false, true] : [false]);
        Rebuilds = Draw("rebuild", [false, true]);
        HasRegisters = Draw("registers", [false, true, true]);
        Faults = hasFaults ? DrawFaults() : [];
        _drawn["faults"] = hasFaults ? string.Join('+', Faults.Select(kind => kind.Name)) : NoFaults;
        if (forced.Keys.FirstOrDefault(name => !_drawn.ContainsKey(name)) is { } unknown)
            throw new FormatException($"a world has no value '{unknown}': choose from {string.Join(", ", _drawn.Keys)}");
    }

    public int Seed { get; }

    /// <summary>The founders.</summary>
    public int Nodes { get; }

    /// <summary>The CPUs that each node assumes.</summary>
    public int Cpus { get; }

    public string Memory { get; }

    public Release Release { get; }

    public bool IsUpgraded => Release is Release.Upgraded or Release.UpgradedHeld;

    public string Engine { get; }

    /// <summary>Some values are large enough for RocksDB's blob files.</summary>
    public bool HasBlobs { get; }

    /// <summary>Mutual TLS, access tokens, and a client that grants confine.</summary>
    public bool HasTls { get; }

    public int Partitions { get; }

    public int InFlight { get; }

    /// <summary>Of the workload's buckets. All others have <see cref="Majority"/>.</summary>
    public QuorumRules Quorum { get; }

    public int Majority => (Quorum.N / 2) + 1;

    /// <summary>Every request has its quorum while one node is down.</summary>
    public bool SparesANode => Quorum.R < Quorum.N && Quorum.W < Quorum.N;

    public Callers Callers { get; }

    public Hotspot Hotspot { get; }

    /// <summary>One more node joins during the run.</summary>
    public bool Joins { get; }

    /// <summary>A stopped node's disk is salvaged, and merged into the running cluster.</summary>
    public bool Salvages { get; }

    /// <summary>In the end, the last backup is restored into a new cluster.</summary>
    public bool Rebuilds { get; }

    /// <summary>One bucket is linearizable, which needs the current feature level from the start.</summary>
    public bool HasRegisters { get; }

    public IReadOnlyList<FaultKind> Faults { get; }

    public string Settings => $$"""
        dynamo.memory = {{Memory}}
        dynamo.storage.engine = {{Engine}}
        dynamo.ring.partitions = {{Partitions}}
        dynamo.limits.in-flight = {{InFlight}}
        dynamo.bucket { n = {{Quorum.N}}, r = {{Majority}}, w = {{Majority}} }
        # A merge brings back the keys whose tombstones were reaped.
        dynamo.tombstones.grace = 1h
        """;

    /// <summary>Reads forced values, each as NAME=VALUE.</summary>
    public static Dictionary<string, string> Parse(string[] settings)
    {
        Dictionary<string, string> forced = [];
        foreach (var setting in settings)
        {
            if (setting.Split('=') is not [var name, var value])
                throw new FormatException($"--force needs NAME=VALUE, but has '{setting}'");
            forced[name] = value;
        }
        return forced;
    }

    /// <summary>The random stream of one part of the world. HashCode would differ between processes.</summary>
    public Random Chance(string part) =>
        new(BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{Seed} {part}"))));

    public bool Has(string fault) => Faults.Any(kind => kind.Name == fault);

    public override string ToString() => string.Join(' ', _drawn.Select(value => $"{value.Key}={value.Value}"));

    /// <param name="rare">Values that can only be forced.</param>
    private T Draw<T>(string name, T[] choices, T[]? rare = null) where T : notnull
    {
        var value = choices[Chance(name).Next(choices.Length)];
        if (_forced.TryGetValue(name, out var text))
        {
            T[] possible = [.. choices.Concat(rare ?? []).Distinct()];
            var index = Array.FindIndex(possible, choice => TextOf(choice).Equals(text, StringComparison.OrdinalIgnoreCase));
            if (index < 0) throw Impossible(name, text, possible.Select(TextOf));
            value = possible[index];
        }
        _drawn[name] = TextOf(value);
        return value;

        static string TextOf(T choice) => choice is Enum or bool ? $"{choice}".ToLowerInvariant() : $"{choice}";
    }

    private FaultKind[] DrawFaults()
    {
        FaultKind[] possible = [.. FaultKind.All.Where(CanStrike)];
        if (_forced.TryGetValue("faults", out var text))
        {
            var available = Array.FindAll(possible, kind => kind.WhyNot is null);
            return Array.ConvertAll(text.Split('+'), name => Array.Find(available, kind => kind.Name == name)
                ?? throw Impossible("faults", name, available.Select(kind => kind.Name)));
        }
        // Shuffle first, so that a machine that lacks one kind draws the same others.
        Chance("faults").Shuffle(possible);
        return [.. possible.Where(kind => kind.WhyNot is null).Take(3)];
    }

    private bool CanStrike(FaultKind kind) => kind.Name switch
    {
        "cut" or "cut-one-way" or "cut-one-link" or "slow-links" => Nodes > 1,
        "lost-disk" => SparesANode,
        "damaged-disk" => SparesANode && Engine == "rocksdb",
        // Its requests exceed only the small limit of the fault runner. A world has its burst instead.
        "overload" => false,
        _ => true,
    };

    private FormatException Impossible(string name, string text, IEnumerable<string> possible) =>
        new($"world {Seed} cannot have {name}={text}: choose from {string.Join(", ", possible)}");
}
