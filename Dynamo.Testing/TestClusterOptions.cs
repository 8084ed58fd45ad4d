using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Testing;

/// <summary>Options of a <see cref="TestCluster"/>.</summary>
public sealed record TestClusterOptions
{
    /// <summary>Overrides the settings of every node, such as <c>dynamo.bucket.w = 1</c>.</summary>
    public string Hocon { get; init; } = "";

    /// <summary>How long the cluster may take to reach an awaited state.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Wraps each new store, to inject disk faults.</summary>
    internal Func<NodeId, IStorageEngine, IStorageEngine> Disk { get; init; } = (_, engine) => engine;
}
