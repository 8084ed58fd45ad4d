using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

[Trait("Level", "Gate")]
public sealed class DatacenterTests
{
    [Fact]
    public async Task A_seeding_site_has_no_backup_and_a_restore_keeps_a_bucket_in_its_sites()
    {
        await using var east = await StartAsync("east");
        await using var west = await StartAsync("west");
        await east.PutAsync("home", "k", "v");
        await east.PutAsync("shared", "k", "v");
        await east.BackUpAsync();
        await east.Admin.SetBucketDatacentersAsync(east.Contact, "home", ["east"], Given.Long);
        // At the link's rate, seeding these bytes takes minutes.
        var noise = new byte[1 << 20];
        for (var i = 0; i < 4; i++)
        {
            new Random(i).NextBytes(noise);
            await east.Client.PutAsync($"k{i}", noise.ToArray(), DynamoContext.None);
        }
        await east.Admin.LinkAsync(east.Contact, west.Contact, Given.Long);
        await AssertRefusedAsync("being seeded", () => west.BackUpAsync(isPartial: true));
        await AssertRefusedAsync("being seeded", () => west.RestoreAsync(east, new RestoreOptions { Bucket = "shared" }));
        await AssertRefusedAsync("bucket home stays in east", () => west.RestoreAsync(east, merges: true));
        await AssertRefusedAsync(
            "bucket home stays in east", () =>
                west.RestoreAsync(east, new RestoreOptions { Bucket = "shared", Into = "home" }));
        Assert.Equal(1, (await east.RestoreAsync(east, new RestoreOptions { Bucket = "home" })).Records);
    }

    [Fact]
    public async Task A_restore_sets_lists_and_stale_reads_so_that_a_private_bucket_never_crosses_a_link()
    {
        await using var lost = await StartAsync("east");
        await lost.Admin.SetBucketDatacentersAsync(lost.Contact, "home", ["east"], Given.Long);
        await lost.Admin.SetStaleReadsAsync(lost.Contact, "shared", true, Given.Long);
        await lost.PutAsync("home", "k", "v");
        await lost.PutAsync("shared", "k", "v");
        await lost.BackUpAsync();

        await using var east = await StartAsync("east");
        await using var west = await StartAsync("west");
        await east.Admin.LinkAsync(east.Contact, west.Contact, Given.Long);
        await AssertRefusedAsync("bucket home stays in east, and this is west", () => west.RestoreAsync(lost));
        var report = await east.RestoreAsync(lost);
        Assert.Equal(("east", "shared"), (report.DatacentersSet["home"].Single(), report.OptionsSet.Single()));
        await east.RestoreAsync(lost, new RestoreOptions { Bucket = "home", Into = "copy" });
        var lists = (await east.Admin.DatacenterAsync(east.Contact, Given.Long)).Buckets;
        Assert.Equal(["copy east", "home east"], lists.Select(list => $"{list.Key} {list.Value.Single()}").Order(StringComparer.Ordinal));
        Assert.Equal("v", await east.GetAsync("copy", "k"));
        Assert.True((await east.Admin.ClusterAsync(east.Contact, Given.Long)).AllowsStale("shared"));

        await east.Admin.SetStaleReadsAsync(east.Contact, "shared", false, Given.Long);
        report = await east.RestoreAsync(lost, merges: true);
        Assert.Equal(("shared", 0), (report.OptionsKept.Single(), report.DatacentersSet.Count));
    }

    [Theory]
    [InlineData("east", "", "east north")]
    [InlineData("drill", "", "drill")]
    [InlineData("drill", "all", null)]
    [InlineData("east", "east", null)]
    public void The_list_of_a_restored_bucket_includes_the_cluster(string here, string own, string? expected)
    {
        var scopes = new Dictionary<string, IReadOnlyList<string>> { ["home"] = ["east", "north"], ["abroad"] = ["west"] };
        var backup = Empty with { BucketDatacenters = scopes };
        var links = own == "" ? LinkState.Empty : LinkState.Empty.With("home", new Revised<string>(1, own == "all" ? [] : [own]));
        var plan = ScopePlan.Of(backup, new HashSet<string> { "home" }, here, links, new RestoreOptions());
        Assert.Equal(expected, plan.Values.Select(sites => string.Join(' ', sites)).SingleOrDefault());
    }

    [Fact]
    public void A_manifest_without_lists_reads_as_one_with_none()
    {
        var json = JsonNode.Parse(Empty.Write().Content)!.AsObject();
        Assert.True(json.Remove("bucketDatacenters") && json.Remove("allowStale") && (int)json["form"]! == 1);
        Assert.True(json.Remove("feedRetentionsMs"));
        var content = Encoding.UTF8.GetBytes(json.ToJsonString());
        var read = Manifest.Read(Convert.ToHexStringLower(SHA256.HashData(content))[..Manifest.HashDigits], content);
        Assert.Equal((0, 0, 0), (read.BucketDatacenters.Count, read.AllowStale.Count, read.FeedRetentionsMs.Count));
    }

    private static Manifest Empty => new(
        Manifest.CurrentForm, "east", default, 8, BucketOptions.Default, new Dictionary<string, BucketOptions>(), [], [], false, []);

    private static Task<Site> StartAsync(string name) =>
        Site.StartAsync(hocon: $"dynamo {{ cluster.name = {name}, cluster.secret = shared, links.rate = 16KiB }}");

    private static async Task AssertRefusedAsync(string reason, Func<Task> act) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<BackupException>(act)).Message, StringComparison.Ordinal);
}
