using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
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

    // The two processes take turns: each runs until it pauses.
    private TaskCompletionSource _rivalPaused = new();
    private TaskCompletionSource _rivalResumed = new();

    /// <summary>Commands that ended with an error.</summary>
    public int Failures { get; private set; }

    /// <summary>Two backups as release 0.6.0 left them, without an index. A user has renamed the first to keep it.</summary>
    public static async Task<MemoryTarget> OldTargetAsync()
    {
        var files = new MemoryTarget();
        foreach (var (number, prefix) in new[] { (0, Pinned), (1, "") })
        {
            var (name, content) = (await Records.SavePartsAsync(files, number, PartitionsOf(number), writesDeltas: false)).Write();
            files.Put(TargetLayout.Manifests, $"{prefix}{name}.json", content);
        }
        return files;
    }

    /// <returns>The violations of the rule that every backup reported as made or kept restores whole.</returns>
    public async Task<IReadOnlyList<string>> RunAsync(FaultyTarget target, bool isRivalBlind)
    {
        _reported.AddRange((await files.ListAsync(TargetLayout.Manifests, default)).Keys.Select(file => file[..^5]));
        target.WhileLate = () => StartRivalAsync(isRivalBlind);
        target.OnPause = ResumeRivalAsync;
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
            (target.StaleState, before) = (before, files.Copy());
            await TryAsync(command);
            while (!_rival.IsCompleted) await ResumeRivalAsync();
            await _rival;
            await CheckAsync();
            // Markers that a failed command left behind expire.
            files.Advance(TimeSpan.FromHours(1));
        }
        return _violations;
    }

    private static Task<Manifest> ReadAsync(IBackupTarget target, string name) => new BackupCatalog(target).ReadAsync(name, default);

    private static int NumberOf(string name) => name[^18] - '0';

    // Most keys stay, so that each later version of a partition is a delta, with one key removed and one added.
    private static IEnumerable<Dictionary<string, string>> PartitionsOf(int number) => Versions[number].Select(
        (version, partition) => Enumerable.Range(10, 12).Append(version).ToDictionary(i => $"key-{partition}-{i}", _ => "v"));

    private static Task<bool> RestoresWholeAsync(IBackupTarget target, string name) =>
        Records.RestoresAsync(target, name, PartitionsOf(NumberOf(name)));

    private async Task BackUpAndPruneAsync(FaultyTarget target, int number, bool trustsParts)
    {
        var pruned = new PrunedBackup(target, Records.Owner, Keep, default);
        var name = await pruned.RunAsync(async () =>
        {
            await using var use = await TargetUse.BeginAsync(target, default);
            var backup = await Records.SavePartsAsync(target, number, PartitionsOf(number), trustsParts);
            return await new BackupCatalog(target).WriteAsync(backup, default);
        });
        target.HiddenBackup ??= name;
        _reported.Add(name);
        await pruned.PruneAsync(name);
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
        var paused = _rivalPaused = new();
        using var target = new FaultyTarget(files, TargetFault.Empty, isBlind ? 1 : int.MaxValue, lasts: true, mutation)
        {
            Folder = "in-use",
            OnPause = () =>
            {
                var resumed = _rivalResumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _rivalPaused.SetResult();
                return resumed.Task;
            },
        };
        _rival = TryAsync(() => BackUpAndPruneAsync(target, Versions.Length - 1, trustsParts: false));
        await Task.WhenAny(_rival, paused.Task);
    }

    private async Task ResumeRivalAsync()
    {
        var paused = _rivalPaused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _rivalResumed.TrySetResult();
        await Task.WhenAny(_rival, paused.Task);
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
