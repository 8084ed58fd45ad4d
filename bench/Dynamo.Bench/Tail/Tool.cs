using System.Diagnostics;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Tail;

/// <summary>Runs other programs.</summary>
internal static class Tool
{
    /// <returns>The program's output.</returns>
    /// <exception cref="BenchException">It failed.</exception>
    public static async Task<string> RunAsync(string program, params string[] words)
    {
        using var process = Servers.Start(Redirected(program, words));
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? await output
            : throw new BenchException($"{program} {string.Join(' ', words)}: {(await errors).Trim()}");
    }

    public static ProcessStartInfo Redirected(string program, IEnumerable<string> words) =>
        new(program, words)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

    public static bool IsInstalled(string program) => program.Contains('/') ? File.Exists(program)
        : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, program)));
}
