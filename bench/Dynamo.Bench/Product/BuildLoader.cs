using System.Reflection;
using System.Runtime.Loader;

namespace Dynamo.Bench.Product;

/// <summary>
/// Runs this program's client code over the client library of a given build of the product. The library and its dependencies come from the
/// build's folder, so each build is driven by the same loop and speaks its own protocol.
/// </summary>
internal sealed class BuildLoader(string program) : AssemblyLoadContext(program)
{
    private readonly AssemblyDependencyResolver _resolver = new(program);

    /// <param name="folder">The folder with the build's dynamo.dll.</param>
    /// <param name="entry">Its public RunAsync takes the arguments.</param>
    public static async Task RunAsync(string folder, Type entry, object[] arguments)
    {
        var loader = new BuildLoader(Path.GetFullPath(Path.Combine(folder, "dynamo.dll")));
        // Akka.NET looks up serializers and providers by name, in the current load context.
        using var scope = loader.EnterContextualReflection();
        var own = loader.LoadFromAssemblyPath(typeof(BuildLoader).Assembly.Location);
        var run = own.GetType(entry.FullName!)!.GetMethod("RunAsync")!;
        await (Task)run.Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
    }

    // Assemblies that the build lacks (the histogram, this program) come from this program.
    protected override Assembly? Load(AssemblyName assemblyName) =>
        _resolver.ResolveAssemblyToPath(assemblyName) is { } path ? LoadFromAssemblyPath(path) : null;
}
