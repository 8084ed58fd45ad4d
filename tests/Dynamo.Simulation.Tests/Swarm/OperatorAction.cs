namespace Dynamo.Simulation.Tests.Swarm;

public enum OperatorAction
{
    Join,

    /// <summary>In one plan.</summary>
    JoinSeveral,

    Leave,

    /// <summary>In one plan, with or without handoff.</summary>
    RemoveSeveral,

    ForceRemove,
    Replace,
    Split,
    ChangeN,
    Drop,
    CanStop,
    Backup,
    Prune,

    /// <summary>Into the running cluster.</summary>
    Restore,

    /// <summary>A restore into a new cluster.</summary>
    Rebuild,
}
