using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Patches;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>Grants and protected buckets in backups and restores.</summary>
[Trait("Level", "Gate")]
public sealed class AccessTests
{
    private static readonly Grant Kept = new("token:a", AccessRight.Read, "s", GrantScope.Prefix);
    private static readonly Grant Ended = new("token:b", AccessRight.Write, "shop");

    [Fact]
    public async Task A_restore_brings_the_grants_back_but_none_that_was_revoked()
    {
        await using var lost = await Site.StartAsync();
        await lost.PutAsync("shop", "k", "v");
        foreach (var grant in new[] { Kept, Ended }) await lost.Admin.GrantAsync(lost.Contact, grant, Given.Long);
        await lost.Admin.SetDenyByDefaultAsync(lost.Contact, denies: true, Given.Long);
        var older = (await lost.BackUpAsync()).Name;
        await lost.Admin.RevokeAsync(lost.Contact, Ended, Given.Long);
        await lost.RestoreAsync(lost, merges: true);
        await AssertGrantsAsync(lost);

        await lost.BackUpAsync();
        await using var rebuilt = await Site.StartAsync();
        await rebuilt.RestoreAsync(lost, new RestoreOptions { IsDryRun = true });
        Assert.Empty((await rebuilt.Admin.GrantsAsync(rebuilt.Contact, Given.Long)).Grants);
        await new ClusterRestore(rebuilt.Admin, rebuilt.Contact, lost.Target, Given.Long, merges: false, null, default)
            .RunAsync(older);
        await AssertGrantsAsync(rebuilt);

        static async Task AssertGrantsAsync(Site site)
        {
            var report = await site.Admin.GrantsAsync(site.Contact, Given.Long);
            Assert.Equal([Kept, Ended with { Right = AccessRight.None }], report.Grants);
            Assert.True(report.DeniesByDefault);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restore_brings_back_the_default_allow_unless_an_administrator_has_set_one(bool isSet)
    {
        await using var lost = await Site.StartAsync();
        await lost.PutAsync("shop", "k", "v");
        await lost.Admin.SetDenyByDefaultAsync(lost.Contact, denies: false, Given.Long);
        await lost.BackUpAsync();
        await using var site = await Site.StartAsync();
        var founded = await site.Admin.GrantsAsync(site.Contact, Given.Long);
        Assert.Equal((true, 0), (founded.DeniesByDefault, founded.Warnings.Count));
        if (isSet) await site.Admin.SetDenyByDefaultAsync(site.Contact, denies: true, Given.Long);
        await site.RestoreAsync(lost);
        Assert.Equal(isSet, (await site.Admin.GrantsAsync(site.Contact, Given.Long)).DeniesByDefault);
    }

    [Fact]
    public async Task A_protected_bucket_refuses_restores_and_a_shorter_TTL_also_in_its_restored_cluster()
    {
        await using var lost = await Site.StartAsync();
        var options = await lost.OptionsAsync("shop") with { TtlMs = 3_600_000 };
        await lost.SetAsync("shop", options);
        await lost.PutAsync("shop", "k", "v");
        await ProtectAsync(lost, 1);
        await lost.BackUpAsync();
        await using var site = await Site.StartAsync();
        await site.RestoreAsync(lost);
        await site.Client.RemoveAsync(new("k", "shop"));

        var undelete = new RestoreOptions { Bucket = "shop" };
        await AssertRefusedAsync(site.RestoreAsync(lost, undelete));
        await AssertRefusedAsync(site.RestoreAsync(lost, undelete with { IsDryRun = true }));
        await AssertRefusedAsync(site.RestoreAsync(lost, merges: true));
        await AssertRefusedAsync(site.SetAsync("shop", options with { TtlMs = 1000 }));
        await site.SetAsync("shop", options with { TtlMs = 0 });
        await AssertRefusedAsync(site.SetAsync("shop", options));
        await site.RestoreAsync(lost, undelete with { Into = "copy" });
        Assert.Equal(("", "v"), (await site.GetAsync("shop", "k"), await site.GetAsync("copy", "k")));

        await ProtectAsync(site, 0);
        await site.RestoreAsync(lost, undelete);
        Assert.Equal("v", await site.GetAsync("shop", "k"));
    }

    private static Task<BucketSet> ProtectAsync(Site site, long value) =>
        NodePaths.GossiperAt(site.Cluster.SystemOf(Given.N1), site.Contact)
        .Ask<BucketSet>(new PatchBucket(new BucketPatch("shop").With(BucketOption.Protected, value)), Given.Long);

    private static async Task AssertRefusedAsync(Task command) => Assert.StartsWith(
        "bucket shop is protected", (await Assert.ThrowsAsync<DynamoBadRequestException>(() => command)).Message,
        StringComparison.Ordinal);
}
