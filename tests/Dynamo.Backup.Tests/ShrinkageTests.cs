using Dynamo.Backup.Format;
using Dynamo.Backup.Tests.Sweep;

namespace Dynamo.Backup.Tests;

/// <summary>A nightly job whose backups shrink. SuccessorTests has the rule itself.</summary>
public sealed class ShrinkageTests : IDisposable
{
    private readonly MemoryTarget _target = new();
    private int _nights;

    public void Dispose() => _target.Dispose();

    [Fact]
    public async Task Pruning_warns_and_keeps_the_whole_backup_until_the_shrinkage_is_accepted()
    {
        var (whole, _) = await NightAsync(records: 100);
        var (shrunk, _) = await NightAsync(records: 10);
        var (_, third) = await NightAsync(records: 10);

        Assert.Equal([whole, shrunk], third.Held);
        Assert.StartsWith(
            $"the backup {shrunk} has 10 records, and its predecessor {whole} has 100",
            Assert.Single(third.Warnings),
            StringComparison.Ordinal);
        Assert.True(await Records.RestoresAsync(_target, whole, Partitions(100)));

        var (last, accepted) = await NightAsync(records: 10, acceptsShrinkage: true);
        Assert.Empty(accepted.Warnings);
        Assert.Equal([last], await new BackupCatalog(_target).NamesAsync(default));
    }

    [Fact]
    public async Task On_a_full_target_the_error_names_the_override()
    {
        await NightAsync(records: 1000);
        await NightAsync(records: 10);
        _target.Capacity = _target.Bytes;

        var failure = await Assert.ThrowsAsync<BackupException>(() => NightAsync(records: 11));

        Assert.Matches("^the target is full.* pass --accept-shrinkage$", failure.Message);
        await NightAsync(records: 11, acceptsShrinkage: true);
    }

    private static Dictionary<string, string>[] Partitions(int records) =>
        [Enumerable.Range(0, records).ToDictionary(i => $"key-{i}", i => $"{i}")];

    private async Task<(string Name, Removal Removed)> NightAsync(int records, bool acceptsShrinkage = false)
    {
        var pruned = new PrunedBackup(_target, Records.Owner, keep: 1, default) { AcceptsShrinkage = acceptsShrinkage };
        var name = await pruned.RunAsync(async () =>
        {
            var backup = await Records.SavePartsAsync(_target, 0, Partitions(records));
            var taken = DateTimeOffset.UtcNow.AddMinutes(_nights++);
            return await new BackupCatalog(_target).WriteAsync(backup with { Taken = taken }, default);
        });
        return (name, (await pruned.PruneAsync(name)).Removed);
    }
}
