namespace Dynamo.Core.Membership;

/// <summary>The release whose formats a cluster may use. The values are versions of the gossip protocol.</summary>
internal enum FeatureLevel
{
    V050 = 2,
    V060 = 3,
    V070 = 4,
    V080 = 5,
    V090 = 6,
    V0100 = 7,
    V0110 = 8,
    V0120 = 9,
    V0130 = 10,
    V0150 = 11,
    V0160 = 12,
}

internal static class FeatureLevels
{
    /// <summary>The name that operators see.</summary>
    public static string Release(this FeatureLevel level) => level switch
    {
        FeatureLevel.V050 => "0.5.0",
        FeatureLevel.V060 => "0.6.0",
        FeatureLevel.V070 => "0.7.0",
        FeatureLevel.V080 => "0.8.0",
        FeatureLevel.V090 => "0.9.0",
        FeatureLevel.V0100 => "0.10.0",
        FeatureLevel.V0110 => "0.11.0",
        FeatureLevel.V0120 => "0.12.0",
        FeatureLevel.V0130 => "0.13.0",
        FeatureLevel.V0150 => "0.15.0",
        FeatureLevel.V0160 => "0.16.0",
        _ => $"protocol {(int)level}",
    };
}

/// <summary>Cluster-wide values that only rise, so merging takes the maximum of each.</summary>
/// <param name="Level">Null: not decided yet, or the cluster was founded before 0.6.0.</param>
/// <param name="FoundingId">Tells a rebuilt cluster from its predecessor; 0: founded before 0.6.0.</param>
internal readonly record struct ClusterHeader(FeatureLevel? Level, long FoundingId = 0)
{
    /// <summary>See <see cref="Planning.Splitting"/>.</summary>
    internal long SplitMark { get; init; }

    public ClusterHeader Merge(ClusterHeader other) =>
        new(Level is null || other.Level > Level ? other.Level : Level, Math.Max(FoundingId, other.FoundingId))
        {
            SplitMark = Math.Max(SplitMark, other.SplitMark),
        };
}
