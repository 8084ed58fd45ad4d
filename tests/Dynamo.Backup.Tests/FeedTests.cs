using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Core.Indexes;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

[Trait("Level", "Gate")]
public sealed class FeedTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task A_restore_turns_feeds_on_unless_the_bucket_has_data_or_its_own_setting()
    {
        await using var lost = await Site.StartAsync();
        foreach (var bucket in (string[])["shop", "empty", "used", "off", "ended"]) await SetAsync(lost, bucket, Day);
        await SetAsync(lost, "ended", null);
        await lost.PutAsync("shop", "k", "v");
        var backup = (await lost.BackUpAsync()).Backup;
        Assert.Equal((Manifest.CurrentForm, 4), (backup.Form, backup.FeedRetentionsMs.Count));

        await using var site = await Site.StartAsync();
        await site.PutAsync("used", "k", "v");
        await SetAsync(site, "off", Day);
        await SetAsync(site, "off", null);
        var forecast = await site.RestoreAsync(lost, new RestoreOptions { IsDryRun = true }, merges: true);
        Assert.Empty(await FeedsAsync(site));

        foreach (var report in new[] { forecast, await site.RestoreAsync(lost, merges: true) })
        {
            Assert.Equal(["empty", "shop"], report.OptionsSet);
            Assert.Equal(["off", "used"], report.OptionsKept);
        }
        await site.RestoreAsync(lost, new RestoreOptions { Bucket = "shop", Into = "copy" });
        Assert.Equal([("empty", Day), ("shop", Day)], await FeedsAsync(site));
        var pages = await site.Client.WatchAsync(new DynamoWatch("shop") { UntilCaughtUp = true }).ToListAsync();
        Assert.Equal([new DynamoKey("k", "shop")], pages.SelectMany(page => page.Changes).Select(change => change.Key));
    }

    [Fact]
    public async Task A_copy_gets_neither_the_feed_nor_the_indexes_of_its_source()
    {
        await using var site = await Site.StartAsync();
        await SetAsync(site, "shop", Day);
        await site.Admin.DeclareIndexAsync(site.Contact, "shop", "city", new IndexDeclaration("city"), Given.Long);
        await site.PutAsync("shop", "k", "v");
        await site.BackUpAsync();

        var report = await site.RestoreAsync(site, new RestoreOptions { Bucket = "shop", Into = "copy" });

        Assert.Equal("v", await site.GetAsync("copy", "k"));
        Assert.Equal([("shop", Day)], await FeedsAsync(site));
        var state = (await site.Admin.ClusterAsync(site.Contact, Given.Long)).Directory.State;
        Assert.Equal("shop", Assert.Single(IndexGeneration.DeclaredIn(state)).Bucket);
        Assert.Empty(report.OptionsKept);
    }

    [Fact]
    public async Task A_feed_that_the_cluster_refuses_does_not_stop_the_restore()
    {
        await using var lost = await Site.StartAsync();
        await SetAsync(lost, "shop", TimeSpan.FromSeconds(30));
        await lost.PutAsync("shop", "k", "v");
        await lost.BackUpAsync();

        await using var site = await Site.StartAsync(hocon: "dynamo.clock.max-skew = 10s");
        var report = await site.RestoreAsync(lost);

        Assert.Equal((0, "shop"), (report.OptionsSet.Count, report.OptionsKept.Single()));
        Assert.Equal("v", await site.GetAsync("shop", "k"));
    }

    private static Task SetAsync(Site site, string bucket, TimeSpan? retention) =>
        site.Admin.SetFeedAsync(site.Contact, bucket, retention, Given.Long);

    private static async Task<(string, TimeSpan)[]> FeedsAsync(Site site) =>
    [
        .. (await site.Admin.FeedsAsync(site.Contact, Given.Long)).OrderBy(feed => feed.Bucket, StringComparer.Ordinal)
            .Select(feed => (feed.Bucket, feed.Retention)),
    ];
}
