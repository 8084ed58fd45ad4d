namespace Dynamo.Cluster.Tests.Faults;

/// <summary>What a round does.</summary>
internal sealed record FaultPlan
{
    public int Seed { get; init; } = 1;

    /// <summary>The length of a round's faults. Under a minute, so that no tombstone is reaped that a session still needs (docs/use/client.md, Sessions).</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(30);

    public IReadOnlyList<FaultKind> Kinds { get; init; } = [.. FaultKind.All.Where(k => k.WhyNot is null)];

    /// <summary>Nodes that are struck at the same time. With N = 3 and W = 2, five nodes serve all keys without any two.</summary>
    public int StruckAtOnce { get; init; } = 2;

    /// <summary>A fault wipes several nodes, so a feed's cursor may expire.</summary>
    public bool MayLoseMajority { get; init; }

    public int Workers { get; init; } = 16;

    public int Keys { get; init; } = 10;

    /// <summary>The mean pause of a worker between two requests.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(80);

    /// <summary>Whether clients send a put again that is not answered: then fewer fail, and a value may be there twice.</summary>
    public bool ResendsPuts { get; init; }

    /// <summary>What a round's faults, or one of its workers, draw from. HashCode would differ between processes.</summary>
    public Random Chance(int round, int worker = -1) => new(unchecked((((Seed * 1009) + round) * 1009) + worker));
}
