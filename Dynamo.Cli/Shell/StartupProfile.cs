using System.Runtime;

namespace Dynamo.Cli.Shell;

/// <summary>
/// .NET's multicore JIT, for commands that make one request and so spend most of their time loading and compiling
/// code. A second core does that ahead of the command, from a profile of the command's last successful run.
/// </summary>
internal static class StartupProfile
{
    private static readonly string[] Commands = ["get", "put", "delete", "counter", "set", "register", "flag", "map"];

    public static async Task<int> RunAsync(string[] words, Func<Task<int>> run)
    {
        if (words is not [var command, ..] || Array.IndexOf(Commands, command) < 0 || CacheFolder() is not { } folder)
            return await run();
        // The runtime rewrites its file in place, so a concurrent command would read half of a shared one.
        var (shared, own) = (Path.Join(folder, $"{command}.profile"), Path.Join(folder, Path.GetRandomFileName()));
        Try(() =>
        {
            Directory.CreateDirectory(folder);
            if (File.Exists(shared)) File.Copy(shared, own);
            ProfileOptimization.SetProfileRoot(folder);
            ProfileOptimization.StartProfile(Path.GetFileName(own));
            File.Delete(own);
        });
        var status = await run();
        // Writes the profile.
        ProfileOptimization.StartProfile(null);
        if (status == 0) Try(() => File.Move(own, shared, overwrite: true));
        Try(() => File.Delete(own));
        return status;
    }

    private static string? CacheFolder()
    {
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME");
        if (string.IsNullOrEmpty(cache))
        {
            cache = OperatingSystem.IsWindows() ? Environment.GetEnvironmentVariable("LOCALAPPDATA")
                : Environment.GetEnvironmentVariable("HOME") is { Length: > 0 } home ? Path.Join(home, ".cache") : null;
        }
        return cache is not null && Path.IsPathFullyQualified(cache) ? Path.Join(cache, "akkadynamo") : null;
    }

    private static void Try(Action act)
    {
        try
        {
            act();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without a profile, the command only starts more slowly.
        }
    }
}
