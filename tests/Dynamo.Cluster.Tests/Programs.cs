using System.Runtime.CompilerServices;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// The programs under test: those built in the same configuration as this test, or, if DYNAMO_PROGRAMS names a folder, the published ones there
/// (docs/internals/testing.md).
/// </summary>
internal static class Programs
{
    public static string Folder =>
        Environment.GetEnvironmentVariable("DYNAMO_PROGRAMS") is { Length: > 0 } folder ? Path.GetFullPath(folder) : Built();

    public static string Cli => At("dynamo");

    public static string Host => At(Path.Combine("host", "dynamo-host"));

    /// <summary>Release or Debug, as this test was built.</summary>
    public static string Configuration { get; } = AppContext.BaseDirectory.Contains("Release", StringComparison.Ordinal) ? "Release" : "Debug";

    /// <summary>The built assembly of a sample.</summary>
    public static string Sample(string name, [CallerFilePath] string test = "") =>
        Path.GetFullPath($"{test}/../../../samples/{name}/bin/{Configuration}/net11.0/{name}.dll");

    /// <summary>Processes of tests live for seconds: compiling their methods again, as for processes that live for months, would be half of their CPU.</summary>
    [ModuleInitializer]
    internal static void CompileOnce()
    {
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "1000"); // hexadecimal
    }

    private static string At(string name)
    {
        var path = Path.Combine(Folder, name);
        if (OperatingSystem.IsWindows()) path += ".exe";
        return File.Exists(path) ? path : throw new FileNotFoundException($"there is no {path}: build Dynamo.Cli, or set DYNAMO_PROGRAMS");
    }

    private static string Built([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "Dynamo.Cli", "bin", Configuration, "net11.0"));
}
