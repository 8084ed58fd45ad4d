using Dynamo.Backup.Format;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>Gives each call to the target in turn a fault, under a fixed sequence of backup, prune, verify and restore.</summary>
[Trait("Level", "Soak")]
public sealed class BackupSweepTests
{
    [Theory]
    [InlineData(TargetFault.Fails, false)]
    [InlineData(TargetFault.LosesResponse, false)]
    [InlineData(TargetFault.Late, false)]
    [InlineData(TargetFault.LateAndUnseen, false)]
    [InlineData(TargetFault.Empty, false)]
    [InlineData(TargetFault.Empty, true)]
    [InlineData(TargetFault.Stale, false)]
    [InlineData(TargetFault.Stale, true)]
    [InlineData(TargetFault.CutShort, false)]
    [InlineData(TargetFault.CutShort, true)]
    [InlineData(TargetFault.Hole, false)]
    [InlineData(TargetFault.Hole, true)]
    public async Task Every_backup_reported_as_made_or_kept_restores_whole(TargetFault fault, bool lasts) =>
        Assert.Null(await FirstViolationAsync(fault, lasts, TargetMutation.None));

    [Theory]
    [InlineData(TargetMutation.IndexNotStored, TargetFault.Hole, true)]
    [InlineData(TargetMutation.ProbesAlwaysListed, TargetFault.CutShort, true)]
    [InlineData(TargetMutation.OwnMarkerAlwaysListed, TargetFault.LateAndUnseen, false)]
    public async Task The_sweep_catches_each_mutation(TargetMutation mutation, TargetFault fault, bool lasts) =>
        Assert.Contains("cannot be restored", await FirstViolationAsync(fault, lasts, mutation));

    [Fact]
    public async Task Without_a_fault_every_command_succeeds_and_only_the_kept_files_remain()
    {
        using var files = await SweepRun.OldTargetAsync();
        using var target = new FaultyTarget(files, TargetFault.Fails, int.MaxValue, lasts: false, TargetMutation.None);
        var run = new SweepRun(files, TargetMutation.None);
        Assert.Empty(await run.RunAsync(target, isRivalBlind: false));
        Assert.Equal(0, run.Failures);
        Assert.Equal(3, (await files.ListAsync(TargetLayout.Manifests, default)).Count);
        var catalog = new BackupCatalog(files);
        var kept = await Task.WhenAll((await catalog.NamesAsync(default)).Select(name => catalog.ReadAsync(name, default)));
        Assert.Contains(kept[^1].Parts, part => part.Result is not null);
        Assert.Equal(
            kept.SelectMany(backup => backup.Parts).Select(part => part.Hash).ToHashSet(),
            (await files.ListAsync(TargetLayout.Parts, default)).Keys.ToHashSet());
    }

    private static async Task<string?> FirstViolationAsync(TargetFault fault, bool lasts, TargetMutation mutation)
    {
        using var start = await SweepRun.OldTargetAsync();
        for (var call = 1; ; call++)
        {
            using var files = start.Copy();
            // A lasting fault of the markers' listing would stop every command before it reads a manifest.
            using var target = new FaultyTarget(files, fault, call, lasts, mutation) { Folder = lasts ? TargetLayout.Manifests : null };
            var violations = await new SweepRun(files, mutation).RunAsync(target, fault == TargetFault.LateAndUnseen);
            if (violations.Count > 0) return $"call {call}: {string.Join("; ", violations.Distinct())}";
            if (target.Calls < call) return null;
        }
    }
}
