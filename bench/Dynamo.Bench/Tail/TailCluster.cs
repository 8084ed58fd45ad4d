using System.Diagnostics;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Tail;

/// <summary>The servers of one system. Server 0 is the victim of all faults.</summary>
internal abstract class TailCluster(string folder, int nodes, CancellationToken cancellation) : IDisposable
{
    protected const int FirstPort = 28100;
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);
    private readonly Process?[] _servers = new Process?[nodes];
    private readonly Task<string>[] _errors = new Task<string>[nodes];

    public SlowSyncs Syncs { get; } = new();

    public int Victim => _servers[0]!.Id;

    /// <summary>The victim's roles, each of which gets the events; a single empty one if all servers are alike.</summary>
    public virtual string[] Roles => [""];

    /// <summary>The servers compile their code while they run.</summary>
    public virtual bool NeedsWarmUp => false;

    /// <summary>The arguments of the client process after its options: see <see cref="SteadyLoad"/>.</summary>
    public abstract string[] Client { get; }

    protected string Folder => folder;

    protected int Nodes => nodes;

    protected CancellationToken Cancellation => cancellation;

    public async Task StartAsync()
    {
        Directory.CreateDirectory(folder);
        for (var node = 0; node < nodes; node++) Start(node);
        await InitAsync();
        await UntilAsync("the servers' start", IsReadyAsync);
    }

    public void Restart() => Start(0);

    public async Task KillAsync()
    {
        using var victim = _servers[0]!;
        _servers[0] = null;
        victim.Kill();
        await victim.WaitForExitAsync(cancellation);
    }

    /// <summary>Kills the victim, and deletes its data.</summary>
    public virtual async Task WipeAsync()
    {
        await KillAsync();
        Directory.Delete(DataOf(0), recursive: true);
    }

    /// <summary>Waits until the victim has caught up.</summary>
    public Task CaughtUpAsync() => UntilAsync("the victim's catching up", IsCaughtUpAsync);

    /// <summary>Waits until the victim does its share of the work again, in the given role.</summary>
    public abstract Task RecoverAsync(string role);

    public abstract Task CompactAsync();

    public abstract Task BackUpAsync();

    public virtual void Dispose()
    {
        Servers.EndAll([.. _servers.OfType<Process>()]);
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    protected virtual string DataOf(int node) => Path.Combine(folder, $"n{node + 1}");

    protected abstract ProcessStartInfo CommandOf(int node);

    protected virtual Task InitAsync() => Task.CompletedTask;

    protected abstract Task<bool> IsReadyAsync();

    protected abstract Task<bool> IsCaughtUpAsync();

    /// <param name="condition">A server that does not respond yet may make it throw.</param>
    protected async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var (clock, cause) = (Stopwatch.StartNew(), "");
        for (; clock.Elapsed < MaxWait; await Task.Delay(250, cancellation))
        {
            if (Array.FindIndex(_servers, server => server is { HasExited: true }) is >= 0 and var ended)
                throw new BenchException($"server n{ended + 1} ended during {what}: {(await _errors[ended]).Trim()}");
            try
            {
                if (await condition()) return;
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                cause = $": {e.Message}";
            }
        }
        throw new BenchException($"{what} took more than {MaxWait.TotalMinutes} minutes{cause}");
    }

    private void Start(int node)
    {
        var server = _servers[node] = node == 0 ? Syncs.Start(CommandOf(node)) : Servers.Start(CommandOf(node));
        _ = server.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
        _errors[node] = server.StandardError.ReadToEndAsync(CancellationToken.None);
    }
}
