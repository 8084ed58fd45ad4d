using System.Reflection;

namespace Dynamo.Host;

/// <summary>
/// Loads the direct dependencies of the node and its metrics exporter. .NET loads assemblies on first use and caches a
/// failure, so one moment without a free file descriptor would otherwise break writes or /metrics until a restart.
/// </summary>
internal static class AssemblyPreload
{
    public static void Run() => LoadReferencesOf(typeof(AssemblyPreload).Assembly, []);

    private static void LoadReferencesOf(Assembly assembly, HashSet<string> seen)
    {
        foreach (var name in assembly.GetReferencedAssemblies().Where(name => seen.Add(name.FullName)))
        {
            var loaded = Assembly.Load(name);
            if (name.Name?.Split('.')[0] is "Dynamo" or "OpenTelemetry") LoadReferencesOf(loaded, seen);
        }
    }
}
