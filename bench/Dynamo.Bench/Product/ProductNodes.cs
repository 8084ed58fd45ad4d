using System.Diagnostics;
using System.Text.Json;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Product;

/// <summary>Runs a cluster of a given build of the product until the input ends. The build's own `dynamo up` starts it, in a temporary folder.</summary>
internal static class ProductNodes
{
    /// <summary>The order to start one more node, which waits until it is joined.</summary>
    public const string Add = "add";

    /// <summary>The order to kill the last of the first nodes, and to start it with an empty store.</summary>
    public const string Empty = "empty";

    /// <summary>As <see cref="Empty"/>, but the node keeps its store.</summary>
    public const string Restart = "restart";

    public const int Nodes = 3;
    private const int Tries = 3;

    /// <param name="setting">A setting of all nodes, as KEY=VALUE; null: none.</param>
    public static Task RunAsync(
        string build, int memoryMiB, string? setting, TextReader input, TextWriter output,
        int count) => Servers.HoldAsync(
        async (folder, nodes) =>
        {
            await StartAsync(build, memoryMiB, setting, count, folder);
            var cluster = await ReadAsync(folder);
            nodes.AddRange(cluster.Select(node => Process.GetProcessById(node.ProcessId)));
            return cluster.Select(node => node.Address);
        },
        input, output,
        async (folder, order) =>
        {
            if (order != Add) await KillAsync(folder, (await ReadAsync(folder))[count - 1], wipes: order == Empty);
            try
            {
                await UpAsync(build, order == Add ? ["--add", "1", "--dir", folder] : ["--dir", folder]);
            }
            catch (BenchException failed)
            {
                await EndAsync(build, folder, failed);
                throw;
            }
            var cluster = await ReadAsync(folder);
            var node = order == Add ? cluster[^1] : cluster[count - 1];
            return (Process.GetProcessById(node.ProcessId), node.Address);
        });

    private static async Task KillAsync(string folder, Node node, bool wipes)
    {
        using var process = Process.GetProcessById(node.ProcessId);
        process.Kill();
        await process.WaitForExitAsync();
        var data = Path.Combine(folder, "data", node.Name);
        if (wipes && Directory.Exists(data)) Directory.Delete(data, recursive: true);
    }

    private static async Task<Node[]> ReadAsync(string folder)
    {
        var cluster = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "cluster.json"))).RootElement;
        return [.. cluster.GetProperty("nodes").EnumerateArray().Select(n => new Node(n.GetProperty("name").GetString()!, n.GetProperty("address").GetString()!, n.GetProperty("processId").GetInt32()))];
    }

    // Retries, since a free port may be taken before a node binds it.
    private static async Task StartAsync(
        string build, int memoryMiB, string? setting, int count, string folder)
    {
        string[] choice = [];
        if (memoryMiB > 0) choice = [.. choice, "--set", $"dynamo.memory={memoryMiB}MiB"];
        if (setting is not null) choice = [.. choice, "--set", setting];
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await UpAsync(build, ["--nodes", $"{count}", "--port", $"{Ports.FirstOf(count)}",
                    .. choice, "--dir", folder]);
                return;
            }
            catch (BenchException failed)
            {
                await EndAsync(build, folder, failed);
                if (attempt == Tries || !failed.Message.Contains("is in use", StringComparison.Ordinal)) throw;
                // The next try founds another cluster, which would refuse these stores.
                var data = Path.Combine(folder, "data");
                if (Directory.Exists(data)) Directory.Delete(data, recursive: true);
            }
        }
    }

    // The nodes of a start that failed may run all the same, and would take CPU from every later measurement.
    private static async Task EndAsync(string build, string folder, BenchException start)
    {
        var record = Path.Combine(folder, "cluster.json");
        if (!File.Exists(record)) return;
        try
        {
            await CommandAsync(build, ["down", "--dir", folder]);
        }
        catch (BenchException down)
        {
            throw new BenchException($"{start.Message}; then {down.Message}");
        }
        File.Delete(record);
    }

    private static Task UpAsync(string build, string[] options) => CommandAsync(build, ["up", "--detach", .. options]);

    /// <exception cref="BenchException">It failed.</exception>
    public static async Task CommandAsync(string build, string[] words)
    {
        var start = new ProcessStartInfo(Path.Combine(build, "dynamo"), words)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var command = Servers.Start(start);
        command.StandardInput.Close();
        var (said, complained) = (command.StandardOutput.ReadToEndAsync(), command.StandardError.ReadToEndAsync());
        await command.WaitForExitAsync();
        await said;
        if (command.ExitCode != 0) throw new BenchException($"{start.FileName} {words[0]}: {(await complained).Trim()}");
    }

    private sealed record Node(string Name, string Address, int ProcessId);
}
