namespace Dynamo.Simulation.Tests.Known;

/// <summary>The circumstances of a known fault. The code that brings them about notes them in the cluster.</summary>
public enum Hazard
{
    /// <summary>A linearizable collection is queried while no majority of its primaries can store a vote.</summary>
    TooFewVoters,

    /// <summary>A node loses its disk while a put's coordinator has a hung disk, and its third replica a slow one.</summary>
    RefillBesideTwoSlowDisks,
}
