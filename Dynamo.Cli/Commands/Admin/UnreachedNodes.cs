using System.Text.Json;
using Dynamo.Cli.Output;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Names the members that a successful command did not reach.</summary>
internal static class UnreachedNodes
{
    public static void Warn(IReadOnlyList<NodeId> nodes, string consequence = "gossip delivers the change later")
    {
        if (nodes.Count > 0) Console.Error.WriteLine($"dynamo: not reached: {string.Join(", ", nodes)}; {consequence}");
    }

    public static void WriteUnreached(this Utf8JsonWriter json, IReadOnlyList<NodeId> nodes)
    {
        if (nodes.Count > 0) json.WriteNodes("unreached", nodes);
    }
}
