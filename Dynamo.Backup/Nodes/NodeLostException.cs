using Dynamo.Core.Ring;

namespace Dynamo.Backup.Nodes;

/// <summary>A node did not answer, or no longer has what is asked for. The backup goes on without it if the others suffice.</summary>
internal sealed class NodeLostException(NodeId node, string reason) : Exception(reason)
{
    public const string WrongDigest = "its records do not match the announced digest";

    public NodeId Node { get; } = node;
}
