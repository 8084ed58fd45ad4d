using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

/// <summary>Restores of one bucket into a live cluster.</summary>
[Trait("Level", "Gate")]
public sealed class UndeleteTests
{
    private static readonly RestoreOptions Shop = new() { Bucket = "shop" };

    [Theory]
    [InlineData("shop")]
    [InlineData("copy")]
    public async Task Deleted_keys_return_with_siblings_data_types_content_types_and_expiry(string into)
    {
        await using var site = await Site.StartAsync(3, "dynamo.bucket.w = 3");
        var client = site.Client;
        await site.PutAsync("shop", "cart", "apple", "pear");
        var html = new RequestSettings(Ttl: TimeSpan.FromHours(1)) { ContentType = "text/html", ContentEncoding = "br" };
        await client.OverwriteAsync(new("page", "shop"), new byte[1], html);
        await client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment(5));
        await client.ApplyAsync(new("tags", "shop"), DynamoUpdate.Add("a", "b"));
        await site.BackUpAsync();
        await client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment(100));
        foreach (var key in new[] { "cart", "page", "likes", "tags" }) await client.RemoveAsync(new(key, "shop"));

        Assert.Equal("4 Restored", Site.Outcomes(await site.RestoreAsync(site, Shop with { Into = into })));
        Assert.Equal("4 Present", Site.Outcomes(await site.RestoreAsync(site, Shop with { Into = into })));
        Assert.Equal("apple pear", await site.GetAsync(into, "cart"));
        var page = (await client.GetAsync(new("page", into))).Metadata.Single();
        Assert.Equal(("text/html", "br"), (page.ContentType, page.ContentEncoding));
        Assert.InRange(page.Ttl!.Value.TotalMinutes, 50, 60);
        Assert.Equal(6, (await client.ApplyAsync(new("likes", into), DynamoUpdate.Increment())).Counter);
        await client.ApplyAsync(new("tags", into), DynamoUpdate.Remove("a"));
        var tags = (SetData)(await client.GetAsync(new("tags", into))).Data.Single();
        Assert.Equal("b"u8.ToArray(), tags.Elements.Single().ToArray());
        await client.RemoveAsync(new("cart", into));
        Assert.Equal(("", ""), (await site.GetAsync(into, "cart"), await site.GetAsync("shop", "cart")));
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("last-write-wins")]
    public async Task Only_the_selected_keys_return_and_a_dry_run_writes_nothing(string mode)
    {
        await using var site = await Site.StartAsync(1, $"dynamo.bucket.conflicts = {mode}");
        (string Bucket, string Key)[] keys = [("shop", "a1"), ("shop", "a2"), ("shop", "b1"), ("shopa", "a1")];
        foreach (var (bucket, key) in keys) await site.PutAsync(bucket, key, "old");
        await site.BackUpAsync();
        foreach (var (bucket, key) in keys) await site.Client.RemoveAsync(new(key, bucket));
        await site.PutAsync("shop", "a2", "new");

        foreach (var isDryRun in new[] { true, false })
        {
            var report = await site.RestoreAsync(site, Shop with { Prefix = "a"u8.ToArray(), IsDryRun = isDryRun });
            Assert.Equal("1 Restored, 1 LostToValue", Site.Outcomes(report));
            var values = await Task.WhenAll(keys.Select(k => site.GetAsync(k.Bucket, k.Key)));
            Assert.Equal([isDryRun ? "" : "old", "new", "", ""], values);
        }
        var typo = await Assert.ThrowsAsync<BackupException>(() => site.RestoreAsync(site, new() { Bucket = "shpo" }));
        Assert.Contains("has no keys in the bucket shpo", typo.Message);
    }

    [Fact]
    public async Task The_late_copy_of_a_resent_update_stays_removed()
    {
        await using var site = await Site.StartAsync();
        // Update 5 turned the flag on at two stores, and update 6 turned it off at one of them.
        var off = Switch(Switch(VersionSet.Empty, true, Dot(8, 1, 1), 5), false, Dot(8, 1, 2), 6);
        await site.PlantAsync(new(StorageKey.Of("shop", "k"u8)), off.Merge(Switch(VersionSet.Empty, true, Dot(9, 1, 1), 5)), N1);
        await site.BackUpAsync();
        await site.RestoreAsync(site, Shop with { Into = "copy" });
        Assert.Equal([new FlagData(false)], (await site.Client.GetAsync(new("k", "copy"))).Data);

        static VersionSet Switch(VersionSet set, bool isOn, Dot dot, ulong id)
        {
            var flag = TypedSiblings.Of(set, 0).ValueFor(DataKind.Flag).Apply(new DataOperation.Switch(isOn), new(dot, id, 0));
            return set.Put(new(set.Clock, flag.Encoded(), IsTombstone: false, id, 0, IsTyped: true), dot);
        }
    }

    [Fact]
    public async Task Without_a_read_quorum_no_key_is_taken_for_absent()
    {
        await using var site = await Site.StartAsync(3);
        await site.PutAsync("shop", "k", "old");
        await site.BackUpAsync();
        var live = StorageKey.Of("copy", "k"u8);
        await site.PlantAsync(new(live), Value("new", 9), N1, N2);
        site.Store(N1).Damage(live);
        Assert.Equal("1 LostToValue", Site.Outcomes(await site.RestoreAsync(site, Shop with { Into = "copy" })));
        site.Store(N2).Damage(live);
        await Assert.ThrowsAsync<BackupException>(() => site.RestoreAsync(site, Shop with { Into = "copy" }));
        Assert.True(site.Store(N3).Read(new(live)).Versions.IsEmpty);
    }

    [Fact]
    public async Task Sets_larger_than_a_message_are_compared_and_written()
    {
        await using var site = await Site.StartAsync(1, "dynamo.limits.record-bytes = 12MiB");
        await site.PutAsync("shop", "huge", [.. "abcdef".Select(c => new string(c, 1 << 20))]);
        for (var i = 0; i < 6; i++) await site.PutAsync("shop", $"k{i}", "small");
        await site.BackUpAsync();
        await site.Client.RemoveAsync(new("huge", "shop"));
        for (var i = 0; i < 6; i++) await site.Client.OverwriteAsync(new($"k{i}", "shop"), new byte[400_000]);
        Assert.Equal("1 Restored, 6 LostToValue", Site.Outcomes(await site.RestoreAsync(site, Shop)));
        Assert.Equal("1 Present, 6 LostToValue", Site.Outcomes(await site.RestoreAsync(site, Shop)));
    }
}
