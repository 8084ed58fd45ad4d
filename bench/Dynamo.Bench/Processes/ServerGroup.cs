using System.Diagnostics;

namespace Dynamo.Bench.Processes;

/// <summary>Starts the servers of one cluster for <see cref="Servers.HoldAsync"/>, and waits for them.</summary>
/// <param name="servers">The holder's list, which gets each new server.</param>
internal sealed class ServerGroup(string folder, List<Process> servers)
{
    /// <summary>The limit for each step of a start.</summary>
    public static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private readonly List<Task<string>> _lastWords = [];

    public string Folder => folder;

    /// <summary>Creates a node's data folder, if it does not exist.</summary>
    public string FolderOf(int node) => Directory.CreateDirectory(Path.Combine(folder, $"n{node + 1}")).FullName;

    /// <param name="start">A command of <see cref="Tool.Redirected"/>.</param>
    public void Start(ProcessStartInfo start)
    {
        var server = Servers.Start(start);
        servers.Add(server);
        _lastWords.Add(LastWordsAsync(server));
    }

    /// <param name="condition">It may throw while a server does not respond yet.</param>
    /// <exception cref="BenchException">A server has ended, or the condition did not hold in time.</exception>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var clock = Stopwatch.StartNew();
        var cause = "";
        while (clock.Elapsed < StepLimit)
        {
            await ThrowIfEndedAsync(what);
            try
            {
                if (await condition().WaitAsync(StepLimit)) return;
            }
            catch (Exception e)
            {
                cause = $": {e.Message}";
            }
            await Task.Delay(PollInterval);
        }
        throw new BenchException($"{what} took more than {StepLimit.TotalSeconds:0} s{cause}");
    }

    /// <summary>Reads a server's output to its end, so that a full pipe never blocks it.</summary>
    /// <returns>The last line of each stream.</returns>
    public static async Task<string> LastWordsAsync(Process server)
    {
        var lines = await Task.WhenAll(LastLineAsync(server.StandardOutput), LastLineAsync(server.StandardError));
        return string.Join(' ', lines).Trim();
    }

    private static async Task<string> LastLineAsync(StreamReader output)
    {
        var last = "";
        while (await output.ReadLineAsync() is { } line) last = line;
        return last;
    }

    private async Task ThrowIfEndedAsync(string what)
    {
        var ended = servers.FindIndex(server => server.HasExited);
        if (ended < 0) return;
        var lastWords = await _lastWords[ended].WaitAsync(StepLimit);
        throw new BenchException($"server n{ended + 1} ended during {what}: {lastWords}");
    }
}
