using Dynamo.Client.Indexes;
using Dynamo.Client.Schema;
using Dynamo.Client.Syntax;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Tests;

// A program's declarations meet a cluster that an earlier version or an operator has set up.
public sealed partial class SchemaTests
{
    private static readonly IndexDeclaration ByOrders =
        new("email") { SortPath = "orders", SortType = IndexSortType.Number };

    [Fact]
    public async Task A_lookup_fails_if_the_clusters_index_would_give_other_results()
    {
        await node.Cluster.DeclareIndexAsync("accounts", "email", ByOrders);
        var plain = node.Client.Bucket("accounts", DynamoCodec.Document<Account>());
        await plain.OverwriteAsync("eve", new("ann@x.org", "eve@x.org", 1));
        var query = new IndexQuery("ann@x.org") { CatchUp = true, Timeout = Timeout };
        IndexDeclaration[] others =
        [
            ByOrders with { Path = "verifiedEmail" },
            ByOrders with { Path = "VerifiedEmail" },
            ByOrders with { IgnoresCase = true },
            ByOrders with { SortPath = "email" },
            ByOrders with { SortType = IndexSortType.Text },
        ];

        foreach (var other in others)
        {
            var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(() => FindAsync("email", other, query));
            Assert.Equal(FailureCodes.NoIndex, refusal.Code);
            Assert.Contains($"on {ByOrders}, but this program declares it on {other}: correct the", refusal.Message);
        }
        var textBound = query with { From = "a" };
        Assert.Contains("but this program declares", await RefusalAsync(others[^1], textBound));
        Assert.Contains("'from' must be a number", await RefusalAsync(ByOrders, textBound));
        Assert.Equal(["eve"], await FindAsync("email", ByOrders, query));
        Assert.Equal(["eve"], await FindAsync("email", new("email"), query));
        Assert.Equal(["eve"], await FindAsync("email", ByOrders with { Path = "Email", SortPath = "Orders" }, query));
        Assert.Equal(["eve"], await FindAsync("another", others[0], query));

        async Task<string> RefusalAsync(IndexDeclaration declared, IndexQuery bounded) =>
            (await Assert.ThrowsAsync<DynamoBadRequestException>(() => FindAsync("email", declared, bounded))).Message;

        async Task<List<string>> FindAsync(string declaredName, IndexDeclaration declared, IndexQuery lookup)
        {
            var needs = new BucketNeeds { Indexes = { [declaredName] = declared } };
            await using var services = new ServiceCollection().AddSingleton<IDynamoClient>(node.Client)
                .AddDynamoBucket("accounts", DynamoCodec.Document<Account>(), needs)
                .BuildServiceProvider();
            var index = services.GetRequiredService<DynamoBucket<Account>>().DeclaredIndex("email");
            return await index.FindAsync(lookup).Select(match => match.Key).ToListAsync();
        }
    }

    [Fact]
    public async Task The_check_of_an_index_fails_only_if_the_injected_bucket_refuses_its_lookups()
    {
        await node.Cluster.DeclareIndexAsync("probed", "email", ByOrders);
        await node.Client.DeclaredIndex("probed", "email").FindPageAsync(new("a") { CatchUp = true, Timeout = Timeout });
        var codec = DynamoCodec.Document<Account>();
        var changed = new BucketNeeds { Indexes = { ["email"] = ByOrders with { IgnoresCase = true } } };
        var unsorted = new BucketNeeds { Indexes = { ["email"] = new("Email") } };

        var refused = await CheckAsync(all => all.AddDynamoBucket("probed", codec, changed));
        var tolerated = await CheckAsync(all => all.AddDynamoBucket("probed", codec, changed), HealthStatus.Degraded);
        var served = await CheckAsync(all => all.AddDynamoBucket("probed", codec, unsorted));
        var untyped = await CheckAsync(all => all.AddDynamoBucket("probed", changed));
        var undeclared = await CheckAsync(all => all.AddDynamoBucket("probed", codec));

        Assert.Equal(HealthStatus.Unhealthy, refused.Status);
        Assert.EndsWith("give a changed index a new name", refused.Description);
        Assert.Equal(HealthStatus.Degraded, tolerated.Status);
        Assert.All([served, untyped, undeclared], entry => Assert.NotEqual(HealthStatus.Unhealthy, entry.Status));

        async Task<HealthReportEntry> CheckAsync(
            Func<IServiceCollection, IServiceCollection> declare, HealthStatus? failureStatus = null)
        {
            await using var services = await ConnectAsync(node.Cluster, all =>
                declare(all).AddHealthChecks().AddDynamoDeclaredIndex("probed", "email", failureStatus).Services);
            var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            Assert.NotEqual(HealthStatus.Unhealthy, report.Entries[DynamoSchema.HealthCheckName].Status);
            return report.Entries["dynamo-index-probed-email"];
        }
    }

    [Fact]
    public async Task A_path_in_the_wrong_case_is_reported_until_an_operator_creates_that_index()
    {
        var declared = new IndexDeclaration(nameof(Account.Email))
        {
            SortPath = nameof(Account.Orders),
            SortType = IndexSortType.Text,
        };
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket("cased", DynamoCodec.Document<Account>(), new() { Indexes = { ["email"] = declared } }));
        const string advice = "the codec writes email and not Email, and orders and not Orders";

        var difference = Assert.Single(await services.SetUpDynamoBucketsAsync());

        Assert.Contains(advice, difference.Description);
        Assert.Contains("--path Email --sort-path Orders --sort-type text` if the stored documents", difference.Description);
        Assert.Empty(difference.Command);
        var health = await HealthAsync(services);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains($"has no index email; {advice}", health.Description);
        await node.Cluster.DeclareIndexAsync("cased", "email", declared);
        Assert.Empty(await services.SetUpDynamoBucketsAsync());
    }

    [Fact]
    public async Task The_set_up_lengthens_the_hour_of_feed_that_an_index_has_turned_on()
    {
        await node.Cluster.DeclareIndexAsync("grown", "city", new("city"));
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket("grown", new BucketNeeds { Feed = TimeSpan.FromDays(1) }));

        Assert.Empty(await services.SetUpDynamoBucketsAsync());

        Assert.Equal(TimeSpan.FromDays(1), (await node.Admin.ClusterAsync(node.Address, Timeout)).FeedRetentionOf("grown"));
    }

    [Fact]
    public async Task The_set_up_says_where_it_cannot_know_whether_an_option_was_set()
    {
        var (admin, contact) = (node.Admin, node.Address);
        await admin.SetFeedAsync(contact, "an-hour", TimeSpan.FromHours(1), Timeout);
        await admin.DeclareIndexAsync(contact, "unindexed", "city", new("city"), Timeout);
        await admin.DropIndexAsync(contact, "unindexed", "city", Timeout);
        await admin.ChangeBucketAsync(contact, "expiring", options => options with { TtlMs = 60_000 }, Timeout);
        await admin.ChangeBucketAsync(
            contact, "chosen", options => options with { Conflicts = ConflictMode.LastWriteWins }, Timeout);
        await using var services = await ConnectAsync(node.Cluster, all => all
            .AddDynamoBucket("an-hour", new BucketNeeds { Feed = TimeSpan.FromDays(1) })
            .AddDynamoBucket("unindexed", new BucketNeeds { Feed = TimeSpan.FromDays(1) })
            .AddDynamoBucket("expiring", new BucketNeeds { Conflicts = ConflictMode.LastWriteWins })
            .AddDynamoBucket("chosen", new BucketNeeds { Conflicts = ConflictMode.Siblings }));

        Assert.Collection(
            await services.SetUpDynamoBucketsAsync(),
            feed => Assert.Contains("it was set before", feed.Description),
            feed => Assert.Contains("cannot know whether this retention was chosen", feed.Description),
            mode => Assert.Contains("cannot know whether its conflict mode was chosen", mode.Description),
            mode => Assert.Contains("it was set before", mode.Description));
    }

    [Theory]
    [InlineData(ConflictMode.Siblings, false, HealthStatus.Degraded)]
    [InlineData(ConflictMode.LastWriteWins, false, HealthStatus.Unhealthy)]
    [InlineData(ConflictMode.Siblings, true, HealthStatus.Healthy)]
    public async Task A_linearizable_bucket_meets_a_conflict_mode_only_if_it_is_declared_linearizable(
        ConflictMode mode, bool isDeclared, HealthStatus status)
    {
        await node.Admin.SetLinearizableAsync(node.Address, "views", isLinearizable: true, Timeout);
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket("views", new BucketNeeds { Conflicts = mode, Linearizable = isDeclared }));

        var remaining = await services.SetUpDynamoBucketsAsync();

        Assert.Equal(isDeclared ? 0 : 1, remaining.Count);
        Assert.All(remaining, difference => Assert.Matches("declare Linearizable.*another bucket[^;]*$", $"{difference}"));
        Assert.Equal(status, (await HealthAsync(services)).Status);
        Assert.True(await node.Admin.IsLinearizableAsync(node.Address, "views", Timeout));
    }

    [Fact]
    public async Task The_set_up_reports_an_index_that_another_command_has_replaced_meanwhile()
    {
        var log = new Lines { OnLine = ReplaceOnceCreated };
        await using var services = await ConnectAsync(node.Cluster, all => all.AddLogging(to => to.AddProvider(log))
            .AddDynamoBucket("raced", new BucketNeeds { Indexes = { ["email"] = new("email") } }));

        var difference = Assert.Single(await services.SetUpDynamoBucketsAsync());

        Assert.Equal(
            "has the index email on verifiedEmail, and needs it on email; the command breaks running programs that use "
                + "the index as it is, so if there are any, give the changed index a new name instead "
                + "(not set up: another command changed it during the set-up)",
            difference.Description);

        void ReplaceOnceCreated(string line)
        {
            if (!line.StartsWith("Information: Ran", StringComparison.Ordinal)) return;
            BlockingCalls.Run(
                () => node.Admin.DeclareIndexAsync(node.Address, "raced", "email", new("verifiedEmail"), Timeout));
        }
    }

    public sealed record Account(string Email, string VerifiedEmail, int Orders);
}
