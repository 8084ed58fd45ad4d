using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup;

/// <summary>
/// Marks a target as in use, so that nobody removes parts that somebody else counts on. Both sides write their mark first and look for the other's then: at least
/// one of them sees it. A mark is renewed while its owner lives; one that was left behind counts for <see cref="Silence"/> only.
/// </summary>
internal sealed class TargetUse : IAsyncDisposable
{
    private const string Marks = "in-use";
    private const string Removal = ".removal";
    private static readonly TimeSpan RenewEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    // The marks that this process has failed to remove. A backup must not wait for the pruning that it has just ended.
    private static readonly ConcurrentDictionary<string, bool> Abandoned = [];
    private readonly IBackupTarget _target;
    private readonly string _mark;
    private readonly Lock _gate = new();
    private Timer? _timer;
    private Task _renewal = Task.CompletedTask;
    private long _renewedAtTicks;

    private TargetUse(IBackupTarget target, string ending) => (_target, _mark) = (target, Guid.NewGuid().ToString("n") + ending);

    /// <summary>For a backup or a restore. Waits while old backups are being removed.</summary>
    public static async Task<TargetUse> BeginAsync(
        IBackupTarget target, CancellationToken cancellation, IProgress<BackupProgress>? progress = null)
    {
        var use = new TargetUse(target, "");
        await use.MarkAsync(cancellation);
        try
        {
            while ((await use.OthersAsync(cancellation)).Any(mark => mark.EndsWith(Removal, StringComparison.Ordinal)))
            {
                progress?.Report(new BackupProgress("waiting for another command's pruning of the target", 0, 0));
                await target.PauseAsync(cancellation);
            }
            return use;
        }
        catch
        {
            await use.DisposeAsync();
            throw;
        }
    }

    /// <returns>Null: the target can only be read, which is enough to restore from it.</returns>
    public static async Task<TargetUse?> TryBeginReadingAsync(
        IBackupTarget target, CancellationToken cancellation, IProgress<BackupProgress>? progress)
    {
        try
        {
            return await BeginAsync(target, cancellation, progress);
        }
        catch (BackupException)
        {
            return null;
        }
    }

    /// <summary>For the removal of old backups; null: the target is in use.</summary>
    public static async Task<TargetUse?> TryBeginRemovalAsync(IBackupTarget target, CancellationToken cancellation)
    {
        var use = new TargetUse(target, Removal);
        var isAlone = false;
        try
        {
            await use.MarkAsync(cancellation);
            isAlone = (await use.OthersAsync(cancellation)).Count == 0;
            return isAlone ? use : null;
        }
        finally
        {
            if (!isAlone) await use.DisposeAsync();
        }
    }

    /// <exception cref="BackupException">The mark is about to expire, so a backup may soon run beside this command.</exception>
    public void ThrowIfLapsed()
    {
        if (TimeProvider.System.GetUtcNow().UtcTicks - Interlocked.Read(ref _renewedAtTicks) > Silence.Ticks / 2)
            throw new BackupException("pruning stopped, because its marker in the target could not be renewed");
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
        }
        await _renewal;
        if (!await _target.TryRemoveAsync(Marks, _mark)) Abandoned[_mark] = true;
    }

    private async Task MarkAsync(CancellationToken cancellation)
    {
        await WriteAsync(cancellation);
        _timer = new Timer(_ => Renew(), null, RenewEvery, RenewEvery);

        void Renew()
        {
            lock (_gate)
                if (_timer is not null && _renewal.IsCompleted) _renewal = RenewAsync(cancellation);
        }
    }

    private async Task RenewAsync(CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(cancellation);
        }
        catch (Exception e) when (e is BackupException or OperationCanceledException)
        {
            // The next renewal may succeed. A command that needs the target fails by itself.
        }
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetUtcNow().UtcTicks;
        await _target.WriteAsync(Marks, _mark, [], cancellation);
        Interlocked.Exchange(ref _renewedAtTicks, began);
    }

    // The own mark proves that the listing is fresh, and tells the time of the target's clock.
    private async Task<IReadOnlyList<string>> OthersAsync(CancellationToken cancellation)
    {
        var marks = await _target.SettledAsync(Marks, _mark, whyStale: null, cancellation);
        var now = marks[_mark];
        return [.. marks.Where(m => m.Key != _mark && !Abandoned.ContainsKey(m.Key) && now - m.Value < Silence).Select(m => m.Key)];
    }
}
