using System.Diagnostics;

namespace Dynamo.Bench.Processes;

/// <summary>Runs other programs.</summary>
internal static class Tool
{
    /// <returns>The program's output.</returns>
    /// <exception cref="BenchException">It failed.</exception>
    public static Task<string> RunAsync(string program, params string[] words) =>
        RunAsync(Redirected(program, words), Timeout.InfiniteTimeSpan);

    /// <returns>The program's output.</returns>
    /// <exception cref="BenchException">It failed, or did not end in time.</exception>
    public static async Task<string> RunAsync(ProcessStartInfo start, TimeSpan limit)
    {
        var command = $"{start.FileName} {string.Join(' ', start.ArgumentList)}";
        using var process = Servers.Start(start);
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(limit);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw new BenchException($"{command} took more than {limit.TotalSeconds:0} s");
        }
        if (process.ExitCode != 0) throw new BenchException($"{command}: {(await errors).Trim()}");
        return await output;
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
