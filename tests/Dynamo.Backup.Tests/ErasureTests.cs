using Dynamo.Backup.Format;

namespace Dynamo.Backup.Tests;

/// <summary>The base beneath a delta has the values that were deleted since, so it must not be used for ever.</summary>
[Trait("Level", "Gate")]
public sealed class ErasureTests
{
    private const int Keys = 200;

    [Theory]
    [InlineData(19, true, true)]
    [InlineData(30, true, false)]
    [InlineData(30, false, false)]
    public async Task Pruning_removes_a_deleted_value_once_its_base_is_30_days_old(int days, bool changes, bool remains)
    {
        await using var site = await Site.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(i => site.Client.OverwriteAsync($"k{i}", new byte[100])));
        var first = (await site.BackUpAsync()).Backup;
        await site.Client.RemoveAsync("k0");
        var second = (await site.BackUpAsync()).Backup;
        var withValue = PartChain.Of(second.Parts).Single(chain => chain.Layers.Length > 1).Layers[0].Hash;
        foreach (var part in Directory.GetFiles(Path.Combine(site.Folder, TargetLayout.Parts)))
            File.SetLastWriteTimeUtc(part, DateTime.UtcNow.AddDays(-days));
        if (changes) await site.Client.OverwriteAsync("k0", new byte[1]);

        var third = await site.BackUpAsync();
        await new OldBackups(site.Target, default).RemoveAsync(first.Cluster, keep: 1, third.Name);

        Assert.Equal(remains, (await site.Target.ListAsync(TargetLayout.Parts, default)).ContainsKey(withValue));
        // The other partitions have no deltas, and keep their parts at any age.
        Assert.Equal(1, third.NewParts);
        Assert.Equal(Keys, third.Backup.Records);
    }
}
