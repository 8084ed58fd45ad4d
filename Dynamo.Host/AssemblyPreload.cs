using System.Reflection;
using System.Runtime.InteropServices;
using Dynamo.Remoting;

namespace Dynamo.Host;

/// <summary>
/// Loads all code that the node can reach. .NET would load each file on first use, and remember a failure. By then an
/// update may have removed the runtime's folder, or the process may have no free file descriptor.
/// </summary>
internal static class AssemblyPreload
{
    // Each assembly keeps two descriptors, and all of them about 500.
    private const int MinDescriptorsForAll = 2048;

    public static void Run()
    {
        var loadsAll = DescriptorReserve.Descriptors >= MinDescriptorsForAll;
        LoadReferencesOf(typeof(AssemblyPreload).Assembly, [], loadsAll);
        // The runtime's shims for compression and cryptography. Windows has none, and locks the folder.
        foreach (var library in Directory.EnumerateFiles(RuntimeEnvironment.GetRuntimeDirectory(), "libSystem.*"))
            NativeLibrary.TryLoad(library, out _);
    }

    /// <param name="loadsAll">False: only the direct dependencies of the node and its metrics exporter.</param>
    private static void LoadReferencesOf(Assembly assembly, HashSet<string> seen, bool loadsAll)
    {
        foreach (var name in assembly.GetReferencedAssemblies())
        {
            if (!seen.Add(name.Name!) || TryLoad(name) is not { } loaded) continue;
            if (loadsAll || name.Name!.Split('.')[0] is "Dynamo" or "OpenTelemetry") LoadReferencesOf(loaded, seen, loadsAll);
        }
    }

    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (FileNotFoundException)
        {
            // The runtime's facades also forward to optional packages, which nothing here uses.
            return null;
        }
    }
}
