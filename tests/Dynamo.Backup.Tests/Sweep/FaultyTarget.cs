using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>One process's view of a target, in which the call with a given number has a fault.</summary>
/// <param name="lasts">All later calls have the fault too.</param>
internal sealed class FaultyTarget(MemoryTarget files, TargetFault fault, int faultyCall, bool lasts, TargetMutation mutation)
    : IBackupTarget
{
    private readonly HashSet<(string Folder, string Name)> _alwaysListed = [];
    private int _calls;

    public int Calls => _calls;

    /// <summary>Restricts faults of listings to one folder.</summary>
    public string? Folder { get; init; }

    public MemoryTarget StaleState { get; set; } = files.Copy();

    public string? HiddenBackup { get; set; }

    public Func<Task> WhileLate { get; set; } = () => Task.CompletedTask;

    public Func<Task> OnPause { get; set; } = () => Task.CompletedTask;

    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation)
    {
        var (whole, isFaulty) = await CallAsync(() => files.ListAsync(folder, cancellation), isListing: true);
        if (!isFaulty || (Folder ?? folder) != folder) return whole;
        var listed = fault switch
        {
            TargetFault.Empty => [],
            TargetFault.Stale => await StaleState.ListAsync(folder, cancellation),
            TargetFault.CutShort => whole.Take(whole.Count / 2),
            TargetFault.Hole => lasts ? whole.Where(file => file.Key != $"{HiddenBackup}.json") : whole.Skip(1),
            _ => whole,
        };
        return listed.UnionBy(whole.Where(file => _alwaysListed.Contains((folder, file.Key))), file => file.Key).ToDictionary();
    }

    public string NewFile() => files.NewFile();

    public Task StoreAsync(string folder, string name, string file, CancellationToken cancellation)
    {
        if (mutation == TargetMutation.IndexNotStored && folder == "index") return Task.CompletedTask;
        if ((mutation == TargetMutation.ProbesAlwaysListed && name.EndsWith(".probe", StringComparison.Ordinal))
            || (mutation == TargetMutation.OwnMarkerAlwaysListed && folder == "in-use")) _alwaysListed.Add((folder, name));
        return ChangeAsync(() => files.StoreAsync(folder, name, file, cancellation));
    }

    public async Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation) =>
        mutation == TargetMutation.DamageUnseen && folder == TargetLayout.Parts
            ? await StaleState.OpenAsync(folder, name, cancellation)
            : (await CallAsync(() => files.OpenAsync(folder, name, cancellation))).Result;

    public Task RemoveAsync(string folder, string name, CancellationToken cancellation) =>
        ChangeAsync(() => files.RemoveAsync(folder, name, cancellation));

    async Task<StoredFile?> IBackupTarget.InspectAsync(string folder, string name, CancellationToken cancellation)
    {
        var (file, _) = await CallAsync(() => ((IBackupTarget)files).InspectAsync(folder, name, cancellation));
        return mutation == TargetMutation.LifetimesUnseen && file is not null ? new(file.IsArchived, file.Expires) : file;
    }

    Task<DateTimeOffset?> IBackupTarget.NewLockEndAsync(CancellationToken cancellation) =>
        Task.FromResult(mutation == TargetMutation.LifetimesUnseen ? null : files.NewFiles.LockedUntil);

    Task IBackupTarget.PauseAsync(CancellationToken cancellation) => OnPause();

    public void Dispose()
    {
    }

    private async Task ChangeAsync(Func<Task> change) => await CallAsync(async () =>
    {
        await change();
        return true;
    });

    private async Task<(T Result, bool IsFaulty)> CallAsync<T>(Func<Task<T>> call, bool isListing = false)
    {
        if (fault >= TargetFault.Empty && !isListing) return (await call(), false);
        var number = Interlocked.Increment(ref _calls);
        if (number != faultyCall && !(lasts && number > faultyCall)) return (await call(), false);
        if (fault == TargetFault.Fails) throw new BackupException("the call failed");
        if (fault is TargetFault.Late or TargetFault.LateAndUnseen) await WhileLate();
        var result = await call();
        return fault == TargetFault.LosesResponse ? throw new BackupException("the response was lost") : (result, true);
    }
}
