using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>The sweep over many nights: long chains of deltas, damage beneath them, and a target of every size.</summary>
[Trait("Level", "Soak")]
public sealed class NightsTests : IDisposable
{
    private const int Partitions = 4, Keys = 100;

    private readonly Random _random = new(1);
    private readonly MemoryTarget _target = new();
    private readonly Dictionary<string, Dictionary<string, string>[]> _made = [];
    private readonly Dictionary<string, string>[] _records;
    private int _night;

    public NightsTests() => _records =
        [.. Enumerable.Range(0, Partitions).Select(p => Enumerable.Range(0, Keys).ToDictionary(i => $"{p}-{i}", _ => NewValue()))];

    public void Dispose() => _target.Dispose();

    [Fact]
    public async Task For_a_hundred_nights_a_backup_stores_little_and_reads_at_most_half_more_than_a_full_one()
    {
        var (seen, stored, longest) = (new HashSet<string>(), new List<double>(), 0);
        for (var night = 0; night < 100; night++)
        {
            var backup = await new BackupCatalog(_target).ReadAsync(await NightAsync(_target, keep: 3), default);
            stored.Add((double)backup.Parts.Where(part => seen.Add(part.Hash)).Sum(part => part.Bytes) / backup.Bytes);
            longest = Math.Max(longest, PartChain.Of(backup.Parts).Max(chain => chain.Layers.Length));
            Assert.Equal(_records.Sum(partition => partition.Count), backup.Records);
            Assert.InRange(backup.Parts.Sum(part => part.Bytes), backup.Bytes, 1.5 * backup.Bytes);
            Assert.Empty(await BrokenAsync(_target));
        }
        Assert.Equal(Layering.MaxDeltas + 1, longest);
        Assert.InRange(stored[1], 0.01, 0.03);
        Assert.InRange(stored.Skip(1).Average(), 0.02, 0.1);
        Assert.InRange(_target.Bytes, 0, 2.5 * Partitions * Keys * 230);
    }

    [Theory]
    [InlineData(TargetMutation.None)]
    [InlineData(TargetMutation.DamageUnseen)]
    public async Task A_backup_builds_on_no_part_that_is_damaged_or_missing(TargetMutation mutation)
    {
        var (name, violations) = ("", 0);
        for (var night = 0; night < 3; night++) name = await NightAsync(_target, keep: 1);
        foreach (var part in (await new BackupCatalog(_target).ReadAsync(name, default)).Parts)
        {
            foreach (var isMissing in (bool[])[false, true])
            {
                using var files = _target.Copy();
                var content = files.Get(TargetLayout.Parts, part.Hash).ToArray();
                content[content.Length / 2] ^= 1;
                if (isMissing) await files.RemoveAsync(TargetLayout.Parts, part.Hash, default);
                else files.Put(TargetLayout.Parts, part.Hash, content);
                Assert.Equal([name], await BrokenAsync(files));
                using var view = new FaultyTarget(files, TargetFault.Fails, int.MaxValue, lasts: false, mutation)
                {
                    StaleState = _target.Copy(),
                };
                await NightAsync(view, keep: 1);
                violations += (await BrokenAsync(files)).Count;
            }
        }
        Assert.Equal(mutation != TargetMutation.None, violations > 0);
    }

    [Fact]
    public async Task A_full_target_of_any_size_takes_backups_again_once_fewer_are_kept()
    {
        await NightAsync(_target, keep: 1);
        for (var backups = 2.1; backups < 5; backups += 0.2)
        {
            using var files = _target.Copy();
            files.Capacity = (long)(backups * _target.Bytes);
            await Assert.ThrowsAsync<BackupException>(async () =>
            {
                for (var night = 0; night < 5; night++) await NightAsync(files, keep: 9, changes: 4 * Keys);
            });
            Assert.NotEmpty(await new BackupCatalog(files).NamesAsync(default));
            Assert.Empty(await BrokenAsync(files));

            using var alone = files.Copy();
            alone.Capacity = 0;
            await new OldBackups(alone, default).RemoveAsync(Records.Cluster, keep: 1);
            Assert.InRange(alone.Bytes, 1, 1.05 * _target.Bytes);

            var name = await NightAsync(files, keep: 1, changes: 4 * Keys);
            Assert.Equal([name], await new BackupCatalog(files).NamesAsync(default));
            Assert.Empty(await BrokenAsync(files));
        }
    }

    private string NewValue() => _random.GetHexString(200);

    /// <summary>Changes keys of each partition, and backs up. Some keys vanish without a tombstone, and return later.</summary>
    private async Task<string> NightAsync(IBackupTarget target, int keep, int changes = Keys / 50)
    {
        foreach (var (partition, records) in _records.Index())
        {
            for (var i = 0; i < changes; i++) records[$"{partition}-{_random.Next(Keys)}"] = NewValue();
            if (_random.Next(4) == 0) records.Remove($"{partition}-{_random.Next(Keys)}");
        }
        var pruned = new PrunedBackup(target, Records.Owner, keep, default);
        var name = await pruned.RunAsync(async () =>
            await new BackupCatalog(target).WriteAsync(await Records.SavePartsAsync(target, _night++, _records), default));
        _made[name] = [.. _records.Select(records => records.ToDictionary())];
        await pruned.PruneAsync(name);
        return name;
    }

    /// <summary>The backups in the target that do not restore to the records of their night.</summary>
    private async Task<List<string>> BrokenAsync(MemoryTarget files)
    {
        var broken = new List<string>();
        foreach (var name in await new BackupCatalog(files).NamesAsync(default))
        {
            try
            {
                if (!await Records.RestoresAsync(files, name, _made[name])) broken.Add(name);
            }
            catch (MalformedBytesException)
            {
                broken.Add(name);
            }
        }
        return broken;
    }
}
