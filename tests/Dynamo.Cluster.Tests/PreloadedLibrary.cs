using System.Diagnostics;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>Compiles a few lines of C that replace calls of the system's library in a process (LD_PRELOAD).</summary>
internal static class PreloadedLibrary
{
    /// <param name="purpose">Follows the word "to".</param>
    /// <returns>Null: this machine can preload a library.</returns>
    public static string? WhyNot(string purpose) =>
        !OperatingSystem.IsLinux() ? $"needs Linux (LD_PRELOAD) to {purpose}"
        : Installed.Find("cc") is null ? $"needs a C compiler, cc, to {purpose}"
        : null;

    /// <returns>The library's path.</returns>
    public static async Task<string> CompileAsync(string folder, string name, string code)
    {
        var (source, library) = (Path.Combine(folder, $"{name}.c"), Path.Combine(folder, $"{name}.so"));
        await File.WriteAllTextAsync(source, code);
        var command = new ProcessStartInfo("cc", ["-shared", "-fPIC", "-o", library, source])
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var compiler = Process.Start(command)!;
        var errors = await compiler.StandardError.ReadToEndAsync();
        await compiler.WaitForExitAsync();
        Assert.True(compiler.ExitCode == 0, errors);
        return library;
    }
}
