using Dynamo.Hosting.Hocon;

namespace Dynamo.Hosting;

/// <summary>
/// Finds a node's name or port that an included file fixes, although the including file takes it from a variable. The
/// nodes of a machine share such a file, so they would all get that value.
/// </summary>
internal static class InstanceOverrides
{
    private static readonly string[] Paths = ["dynamo.node.name", "dynamo.http.port", NodeConfig.PortKey];

    /// <param name="unresolved">With its duplicate keys and substitutions.</param>
    public static IEnumerable<string> Warnings(Section unresolved)
    {
        foreach (var path in Paths)
        {
            var definitions = DefinitionsOf(unresolved, path.Split('.'));
            if (definitions is not [Substitution { IsOptional: false } variable, .., Scalar value]) continue;
            var mainFile = unresolved.Origin.File;
            if (variable.Origin.File != mainFile || value.Origin.File == mainFile) continue;
            yield return PlainText.Of(
                $"{value.Origin}: {path} overrides ${{{variable.Name}}} for every node that includes this file: "
                + $"set {variable.Name}={value.Text} for the node that has this value today, and remove the line");
        }
    }

    private static HoconNode[] DefinitionsOf(Section root, string[] keys) => keys.Aggregate(
        (HoconNode[])[root],
        (nodes, key) => [.. nodes.OfType<Section>().SelectMany(s => s.Fields).Where(f => f.Key == key).Select(f => f.Value)]);
}
