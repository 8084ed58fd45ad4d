using System.Diagnostics;
using System.Runtime.InteropServices;
using Dynamo.Cli.Local;

namespace Dynamo.Cli.Feed;

/// <summary>Stops a shell with all that it has started. A shell does not pass signals on to its children.</summary>
internal static partial class ProcessTree
{
    private const int MaxMacChildren = 1024;

    /// <summary>Sends SIGTERM to all, and kills those that outlast the timeout. Windows has no such signal.</summary>
    public static async Task StopAsync(Process root, TimeSpan timeout)
    {
        if (OperatingSystem.IsWindows())
        {
            root.Kill(entireProcessTree: true);
            return;
        }
        var all = Process.GetProcesses();
        var ids = IdsOf(root.Id, all).ToHashSet();
        Process[] tree = [root, .. all.Where(process => process.Id != root.Id && ids.Contains(process.Id))];
        foreach (var process in tree.Where(process => !process.HasExited)) NodeProcesses.Terminate(process);
        using var limit = new CancellationTokenSource(timeout);
        try
        {
            foreach (var process in tree) await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            foreach (var process in tree) process.Kill(entireProcessTree: true);
        }
        finally
        {
            foreach (var process in all) process.Dispose();
        }
    }

    private static IEnumerable<int> IdsOf(int root, Process[] all)
    {
        var children = all.ToLookup(process => NodeProcesses.StatOf(process.Id)?.Parent, process => process.Id);
        return WithDescendants(root);

        IEnumerable<int> WithDescendants(int id) =>
            (OperatingSystem.IsMacOS() ? MacChildrenOf(id) : children[id]).SelectMany(WithDescendants).Prepend(id);
    }

    private static IEnumerable<int> MacChildrenOf(int parent)
    {
        var ids = new int[MaxMacChildren];
        _ = ListChildren(parent, ids, ids.Length * sizeof(int));
        return ids.Where(id => id > 0);
    }

    [LibraryImport("libproc", EntryPoint = "proc_listchildpids")]
    private static partial int ListChildren(int parent, Span<int> ids, int bytes);
}
