using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>One pass of a fixed sequence of commands, and the check of what they reported.</summary>
internal sealed class SweepRun(MemoryTarget files, TargetMutation mutation)
{
    private const int Keep = 2;
    private const string Pinned = "yearly-";

    // The version of each partition in each backup. Some parts are shared, and some return after they were pruned.
    private static readonly int[][] Versions = [[0, 0], [1, 1], [2, 2], [3, 2], [1, 4], [3, 1]];
    private readonly List<string> _reported = [];
    private readonly List<string> _violations = [];
    private Task _rival = Task.CompletedTask;
    private TaskCompletionSource _commandEnded = new();

    /// <summary>Commands that ended with an error.</summary>
    public int Failures { get; private set; }

    /// <summary>Two backups as release 0.6.0 left them, without an index. A user has renamed the first to keep it.</summary>
    public static async Task<MemoryTarget> OldTargetAsync()
    {
        var files = new MemoryTarget();
        foreach (var (number, prefix) in new[] { (0, Pinned), (1, "") })
        {
            var (name, content) = (await SavePartsAsync(files, number, trustsParts: false)).Write();
            files.Put(TargetLayout.Manifests, $"{prefix}{name}.json", content);
        }
        return files;
    }

    /// <returns>The violations of the rule that every backup reported as made or kept restores whole.</returns>
    public async Task<IReadOnlyList<string>> RunAsync(FaultyTarget target, bool isRivalBlind)
    {
        _reported.AddRange((await files.ListAsync(TargetLayout.Manifests, default)).Keys.Select(file => file[..^5]));
        target.WhileLate = () => StartRivalAsync(isRivalBlind);
        Func<Task>[] commands =
        [
            () => BackUpAndPruneAsync(target, 2, trustsParts: false),
            () => BackUpAndPruneAsync(target, 3, trustsParts: false),
            () => BackUpAndPruneAsync(target, 4, trustsParts: true),
            () => VerifyAndRestoreAsync(target),
        ];
        var before = files.Copy();
        foreach (var command in commands)
        {
            (target.StaleState, before, _commandEnded) = (before, files.Copy(), new());
            await TryAsync(command);
            _commandEnded.SetResult();
            await _rival;
            await CheckAsync();
            // Markers that a failed command left behind expire.
            files.Advance(TimeSpan.FromHours(1));
        }
        return _violations;
    }

    private static Task<Manifest> ReadAsync(IBackupTarget target, string name) => new BackupCatalog(target).ReadAsync(name, default);

    private static int NumberOf(string name) => name[^18] - '0';

    private static string KeyOf(int partition, int version) => $"key-{partition}-{version}";

    private static async Task<Manifest> SavePartsAsync(IBackupTarget target, int number, bool trustsParts)
    {
        var (store, parts) = (await PartStore.OfAsync(target, trustsParts, default), new List<ManifestPart>());
        var set = VersionSet.Empty.Put(
            new Write(CausalContext.Empty, "v"u8.ToArray(), IsTombstone: false, 0, 0), new Dot(new Tenure(new StoreId(1), 1), 1));
        foreach (var (partition, version) in Versions[number].Index())
        {
            parts.Add(await store.SaveAsync(partition, [], part =>
            {
                part.Add(StorageKey.Of(KeyOf(partition, version)), set);
                return Task.CompletedTask;
            }, default));
        }
        return new Manifest(
            Manifest.CurrentForm, "dynamo", DateTimeOffset.UnixEpoch.AddSeconds(number), parts.Count, BucketOptions.Default,
            new Dictionary<string, BucketOptions>(), [], [], MayLackWrites: false, parts);
    }

    private static async Task<bool> RestoresWholeAsync(IBackupTarget target, string name)
    {
        var records = new BackupRecords(target, await ReadAsync(target, name), new RestoreOptions());
        var keys = await records.ReadAsync(_ => { }, default).Select(item => item.Key).ToListAsync();
        return keys.SequenceEqual(Versions[NumberOf(name)].Select((version, p) => StorageKey.Of(KeyOf(p, version))));
    }

    private async Task BackUpAndPruneAsync(FaultyTarget target, int number, bool trustsParts)
    {
        string name;
        await using (await TargetUse.BeginAsync(target, default))
            name = await new BackupCatalog(target).WriteAsync(await SavePartsAsync(target, number, trustsParts), default);
        target.HiddenBackup ??= name;
        _reported.Add(name);
        await new OldBackups(target, default).RemoveAsync("dynamo", Keep, name);
    }

    private async Task VerifyAndRestoreAsync(IBackupTarget target)
    {
        var newest = _reported.Max(NumberOf);
        await using var use = await TargetUse.BeginAsync(target, default);
        var catalog = new BackupCatalog(target);
        if (await catalog.NamesAsync(default) is not [.., var name] || NumberOf(name) < newest)
        {
            _violations.Add($"backup {newest} was not found as the newest");
            return;
        }
        if (await catalog.CheckAsync(await ReadAsync(target, name), null, default) is [var (_, reason), ..])
            _violations.Add($"{name} was reported as damaged: {reason}");
        else if (!await RestoresWholeAsync(target, name)) _violations.Add($"{name} was restored in part");
    }

    /// <summary>Completes when the other process has ended, or has to wait for this one.</summary>
    private async Task StartRivalAsync(bool isBlind)
    {
        var waits = new TaskCompletionSource();
        using var target = new FaultyTarget(files, TargetFault.Empty, isBlind ? 1 : int.MaxValue, lasts: true, mutation)
        {
            Folder = "in-use",
            OnPause = () =>
            {
                waits.TrySetResult();
                return _commandEnded.Task;
            },
        };
        _rival = TryAsync(() => BackUpAndPruneAsync(target, Versions.Length - 1, trustsParts: false));
        await Task.WhenAny(_rival, waits.Task);
    }

    private async Task TryAsync(Func<Task> command)
    {
        try
        {
            await command();
        }
        catch (BackupException)
        {
            Failures++;
        }
        catch (MalformedBytesException e)
        {
            _violations.Add($"a restore reported damage: {e.Message}");
        }
    }

    // A reported backup may be gone only if enough newer ones exist. Every manifest that exists counts as kept.
    private async Task CheckAsync()
    {
        string[] present = [.. (await files.ListAsync(TargetLayout.Manifests, default)).Keys
            .Where(file => TargetLayout.ManifestFile.IsMatch(file)).Select(file => file[..^5])];
        foreach (var name in _reported.Except(present))
        {
            if (name.StartsWith(Pinned, StringComparison.Ordinal) || present.Count(p => NumberOf(p) > NumberOf(name)) < Keep)
                _violations.Add($"{name} was removed too early");
        }
        foreach (var name in present)
        {
            try
            {
                if (!await RestoresWholeAsync(files, name)) _violations.Add($"{name} lacks keys");
            }
            catch (MalformedBytesException e)
            {
                _violations.Add($"{name} cannot be restored: {e.Message}");
            }
        }
    }
}
