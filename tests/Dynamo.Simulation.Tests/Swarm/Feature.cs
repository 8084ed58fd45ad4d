namespace Dynamo.Simulation.Tests.Swarm;

/// <summary>What a run's world has: a feature of the product, or a kind of topology.</summary>
public enum Feature
{
    Items,
    DataTypes,
    Ttl,
    Feed,
    FunctionIndex,
    DeclaredIndex,
    Grants,
    Journal,
    Linearizable,
    OneFounder,
    Zones,
    LinkedSites,

    /// <summary>The cluster starts at the previous release's feature level.</summary>
    HeldLevel,

    /// <summary>As the default conflict mode.</summary>
    LastWriteWins,
}
