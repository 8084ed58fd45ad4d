using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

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

    private static Task<Site> StartAsync(string name) =>
        Site.StartAsync(hocon: $"dynamo {{ cluster.name = {name}, cluster.secret = shared, links.rate = 16KiB }}");

    private static async Task AssertRefusedAsync(string reason, Func<Task> act) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<BackupException>(act)).Message, StringComparison.Ordinal);
}
