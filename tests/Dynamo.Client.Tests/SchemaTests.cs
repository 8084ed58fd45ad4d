using System.Collections.Concurrent;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Client.Schema;
using Dynamo.Client.Syntax;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Testing;
using Dynamo.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Dynamo.Client.Tests;

/// <summary>Declared buckets: their check, and their set-up.</summary>
public sealed partial class SchemaTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly IndexDeclaration City =
        new("home town") { IgnoresCase = true, SortPath = "at", SortType = IndexSortType.Time };

    [Fact]
    public async Task A_declaration_only_checks_until_the_set_up_is_called()
    {
        await using var services = await ConnectAsync(node.Cluster, all => all
            .AddDynamoBucket("names", DynamoCodec.Text, new() { Linearizable = true, Feed = TimeSpan.FromHours(2) })
            .AddDynamoBucket(
                "users", DynamoCodec.Bytes, new() { Feed = TimeSpan.FromDays(1), Indexes = { ["city"] = City } })
            .AddDynamoBucket("cache", new BucketNeeds { Conflicts = ConflictMode.LastWriteWins }));
        var names = services.GetRequiredService<DynamoBucket<string>>();

        var before = await HealthAsync(services);
        Assert.Equal(HealthStatus.Unhealthy, before.Status);
        Assert.Equal(
            [
                "bucket names is not linearizable; run: dynamo admin bucket names --linearizable on",
                "bucket names has no feed; run: dynamo admin bucket names --feed 2h",
                "bucket users has no feed; run: dynamo admin bucket users --feed 1d",
                "bucket users has no index city; run: dynamo admin index users city --path \"home town\" --ignore-case "
                    + "--sort-path at --sort-type time",
                "bucket cache has the conflict mode siblings, and needs last-write-wins; "
                    + "run: dynamo admin bucket cache --conflicts last-write-wins",
            ],
            before.Description!.Split('\n'));
        Assert.Equal(FailureCodes.NotLinearizable, (await names.TryPutIfAbsentAsync("ada", "u1")).Error?.Code);

        Assert.Empty(await services.SetUpDynamoBucketsAsync());

        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(services)).Status);
        await names.PutIfAbsentAsync("ada", "u1");
        var options = await OptionsAsync("names", "users", "cache");
        Assert.Empty(await services.SetUpDynamoBucketsAsync());
        Assert.Equal(options, await OptionsAsync("names", "users", "cache"));
    }

    [Fact]
    public async Task A_bucket_that_is_declared_with_siblings_refuses_writes_while_it_is_last_write_wins()
    {
        await node.Client.OverwriteAsync(new("k", "latest"), "old"u8.ToArray());
        await SetConflictsAsync(ConflictMode.LastWriteWins);
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket("latest", DynamoCodec.Text, new() { Conflicts = ConflictMode.Siblings }));
        var bucket = services.GetRequiredService<DynamoBucket<string>>();
        Func<Task>[] writes =
        [
            () => bucket.PutAsync("k", "new", DynamoContext.None),
            () => bucket.OverwriteAsync("k", "new"),
            () => bucket.UpdateAsync("k", _ => "new"),
            () => bucket.RemoveAsync("k"),
            () => bucket.WriteAllAsync([new("k", "new")]),
            () => bucket.Collection("c").OverwriteAsync("s", "new"),
        ];

        foreach (var write in writes)
            Assert.Equal(FailureCodes.NoSiblings, (await Assert.ThrowsAsync<DynamoBadRequestException>(write)).Code);
        Assert.Equal("old", (await bucket.GetAsync("k")).Value);

        await SetConflictsAsync(ConflictMode.Siblings);
        var directory = await node.Admin.DirectoryAsync(node.Address, Timeout);
        await services.GetRequiredService<DynamoClient>().AdoptAsync(directory, CancellationToken.None);
        await bucket.OverwriteAsync("k", "new");

        Task SetConflictsAsync(ConflictMode mode) =>
            node.Admin.ChangeBucketAsync(node.Address, "latest", options => options with { Conflicts = mode }, Timeout);
    }

    [Fact]
    public async Task The_set_up_changes_nothing_that_was_set_and_discards_no_sibling()
    {
        var (admin, contact) = (node.Admin, node.Address);
        await admin.ChangeBucketAsync(contact, "has-options", options => options with { WarnSiblings = 7 }, Timeout);
        await admin.SetLinearizableAsync(contact, "was-off", isLinearizable: false, Timeout);
        await admin.DeclareIndexAsync(contact, "indexed", "city", new("city"), Timeout);
        await admin.DeclareIndexAsync(contact, "indexed", "dropped", new("city"), Timeout);
        await admin.DropIndexAsync(contact, "indexed", "dropped", Timeout);
        await admin.SetFeedAsync(contact, "indexed", TimeSpan.FromHours(2), Timeout);
        await admin.SetFeedAsync(contact, "feed-off", TimeSpan.FromHours(1), Timeout);
        await admin.SetFeedAsync(contact, "feed-off", retention: null, Timeout);
        await node.Client.OverwriteAsync(new("k", "claimed"), "v"u8.ToArray());
        await node.Client.PutAsync(new("k", "filled"), "v"u8.ToArray(), DynamoContext.None);
        await node.Client.PutAsync(new("k", "filled"), "w"u8.ToArray(), DynamoContext.None);
        var day = TimeSpan.FromDays(1);
        await using var services = await ConnectAsync(node.Cluster, all => all
            .AddDynamoBucket("has-options", new BucketNeeds { Linearizable = true })
            .AddDynamoBucket("was-off", new BucketNeeds { Linearizable = true })
            .AddDynamoBucket(
                "indexed", new BucketNeeds { Feed = day, Indexes = { ["city"] = City, ["dropped"] = City } })
            .AddDynamoBucket("feed-off", new BucketNeeds { Indexes = { ["city"] = City } })
            .AddDynamoBucket("claimed", new BucketNeeds { Linearizable = true, Feed = day })
            .AddDynamoBucket("filled", new BucketNeeds { Conflicts = ConflictMode.LastWriteWins }));
        string[] buckets = ["has-options", "was-off", "indexed", "feed-off", "claimed", "filled"];
        var before = await OptionsAsync(buckets);

        var remaining = await services.SetUpDynamoBucketsAsync();

        string[] reasons =
        [
            "has options already", "has options already", "of 2h, and needs 1d (not set up: it was set before",
            "on city, and needs it on home town", "no index dropped (not set up: it was set before",
            "feed was turned off",
            "needs an empty bucket", "an earlier step", "has keys",
        ];
        Assert.Equal(reasons.Length, remaining.Count);
        Assert.All(reasons.Zip(remaining), pair => Assert.Contains(pair.First, pair.Second.Description));
        Assert.Equal(before, await OptionsAsync(buckets));
    }

    [Fact]
    public async Task The_set_up_keeps_a_value_whose_later_sibling_is_a_tombstone()
    {
        var values = node.Client.Bucket("deleted", DynamoCodec.Text);
        var first = (await values.OverwriteAsync("k", "old")).Context;
        await values.PutAsync("k", "survivor", first);
        await values.DeleteAsync("k", first);
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket("deleted", new BucketNeeds { Conflicts = ConflictMode.LastWriteWins }));

        Assert.Contains("the bucket has keys", Assert.Single(await services.SetUpDynamoBucketsAsync()).Description);

        Assert.Equal("survivor", (await values.GetAsync("k")).Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_set_up_finishes_a_switch_only_if_it_is_turning_on(bool isTurningOn)
    {
        var bucket = isTurningOn ? "turning-on" : "turning-off";
        if (!isTurningOn) await node.Admin.SetLinearizableAsync(node.Address, bucket, isLinearizable: true, Timeout);
        var state = (await node.Admin.DirectoryAsync(node.Address, Timeout)).State;
        var step = new SwitchLinearizable(
            bucket, isTurningOn ? Linearizability.TurningOn : Linearizability.TurningOff,
            state.BucketTable[bucket].Registers[LinearizableBuckets.Register].Version);
        await node.Admin.Nodes.AskGossiperAsync<Acknowledged>(node.Address, step, Timeout, default);
        await using var services = await ConnectAsync(node.Cluster, all =>
            all.AddDynamoBucket(bucket, new BucketNeeds { Linearizable = true }));

        var remaining = await services.SetUpDynamoBucketsAsync();

        Assert.Equal(isTurningOn ? 0 : 1, remaining.Count);
        Assert.Equal(
            isTurningOn ? Linearizability.On : Linearizability.TurningOff,
            (await node.Admin.DirectoryAsync(node.Address, Timeout)).State.LinearizabilityOf(bucket));
    }

    [Fact]
    public void A_declaration_does_not_replace_a_typed_bucket_that_was_registered_by_hand()
    {
        var notes = node.Client.Bucket("notes", DynamoCodec.Text);
        IServiceCollection[] replaced =
        [
            new ServiceCollection().AddSingleton(notes),
            new ServiceCollection().AddSingleton(_ => notes),
            new ServiceCollection().AddKeyedSingleton("names", notes),
        ];
        using var kept = new ServiceCollection().AddKeyedSingleton("notes", notes)
            .AddDynamoBucket("names", DynamoCodec.Text).BuildServiceProvider();

        Assert.All(replaced, services => Assert.Contains("would replace the DynamoBucket<String>",
            Assert.Throws<ArgumentException>(() => services.AddDynamoBucket("names", DynamoCodec.Text)).Message));
        Assert.Same(notes, kept.GetRequiredKeyedService<DynamoBucket<string>>("notes"));
    }

    [Fact]
    public async Task A_host_does_not_start_if_a_later_registration_displaces_a_linearizable_bucket()
    {
        var notes = node.Client.Bucket("notes", DynamoCodec.Text);

        await StartAsync(Declared().AddKeyedSingleton("notes", notes).AddDynamoBucket("tags", DynamoCodec.Text));

        foreach (var services in new[] { Declared().AddSingleton(notes), Declared().AddKeyedSingleton("names", notes) })
        {
            var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(services));
            Assert.Contains("in place of the declared bucket names", refusal.Message);
        }

        static IServiceCollection Declared() =>
            new ServiceCollection().AddDynamoBucket("names", DynamoCodec.Text, new() { Linearizable = true });

        static async Task StartAsync(IServiceCollection services)
        {
            using var provider = services.BuildServiceProvider();
            await provider.GetRequiredService<IAsyncStartupValidator>().ValidateAsync();
        }
    }

    [Fact]
    public async Task A_missing_index_or_feed_only_degrades_and_the_log_follows_the_cluster()
    {
        var log = new Lines();
        await using var services = await ConnectAsync(node.Cluster, all => all.AddLogging(to => to.AddProvider(log))
            .AddDynamoBucket(
                "logged", new BucketNeeds { Feed = TimeSpan.FromHours(1), Indexes = { ["city"] = new("city") } }));
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(services)).Status);
        var check = services.GetServices<IHostedService>().OfType<SchemaCheck>().Single();

        await check.StartAsync(default);

        Assert.StartsWith("Warning: bucket logged has no feed; run: dynamo admin", log.Take());
        Assert.StartsWith("Warning: bucket logged has no index city", log.Take());
        await node.Cluster.DeclareIndexAsync("logged", "city", new("city"));
        Assert.StartsWith("Information: the cluster meets", log.Take());
        await check.StopAsync(default);
    }

    [Fact]
    public async Task Only_a_typed_bucket_with_siblings_and_no_resolver_gets_a_warning_and_only_one()
    {
        await node.Admin.SetLinearizableAsync(node.Address, "single", isLinearizable: true, Timeout);
        await node.Admin.ChangeBucketAsync(
            node.Address, "latest", options => options with { Conflicts = ConflictMode.LastWriteWins }, Timeout);
        var log = new Lines();
        await using var services = await ConnectAsync(node.Cluster, all => all.AddLogging(to => to.AddProvider(log))
            .AddDynamoBucket("single", DynamoCodec.Text)
            .AddDynamoBucket("latest", DynamoCodec.Text)
            .AddDynamoBucket("refusing", DynamoCodec.Text, resolver: ConflictResolver.Refuse<string>())
            .AddDynamoBucket("resolving", DynamoCodec.Text, resolver: ConflictResolver.Of<string>(string.Concat))
            .AddDynamoBucket("untyped", new BucketNeeds { Conflicts = ConflictMode.Siblings })
            .AddDynamoBucket("forgotten", DynamoCodec.Text));
        var check = services.GetServices<IHostedService>().OfType<SchemaCheck>().Single();

        await check.StartAsync(default);

        Assert.StartsWith("Information: the cluster meets", log.Take());
        Assert.StartsWith("Warning: bucket forgotten keeps siblings and has no conflict resolver", log.Take());
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(services)).Status);
        await node.Admin.SetLinearizableAsync(node.Address, "untyped", isLinearizable: true, Timeout);
        Assert.StartsWith("Warning: bucket untyped", log.Take());
        await node.Admin.SetLinearizableAsync(node.Address, "untyped", isLinearizable: false, Timeout);
        Assert.StartsWith("Information: the cluster meets", log.Take());
        await check.StopAsync(default);
    }

    [Fact]
    public async Task Without_a_client_the_check_says_so_and_does_not_throw()
    {
        await using var services = new ServiceCollection().AddLogging()
            .AddDynamoClient(_ => throw new FormatException("no contacts"))
            .AddDynamoBucket("names", DynamoCodec.Text).BuildServiceProvider();

        var health = await HealthAsync(services);

        Assert.Equal((HealthStatus.Degraded, "the declared buckets are not checked: no contacts"),
            (health.Status, health.Description));
    }

    [Fact]
    public async Task Two_buckets_of_one_type_must_be_injected_by_name()
    {
        await using var services = new ServiceCollection().AddSingleton<IDynamoClient>(node.Client)
            .AddDynamoBucket("a", DynamoCodec.Text, new() { Linearizable = true })
            .AddDynamoBucket("b", DynamoCodec.Text).BuildServiceProvider();

        var refusal = Assert.Throws<InvalidOperationException>(services.GetRequiredService<DynamoBucket<string>>);

        Assert.Contains("FromKeyedServices", refusal.Message);
        Assert.Equal("b", services.GetRequiredKeyedService<DynamoBucket<string>>("b").Name);
    }

    [Fact]
    public void A_declaration_that_no_cluster_can_meet_is_refused_at_once()
    {
        var services = new ServiceCollection().AddDynamoBucket("a", DynamoCodec.Text);
        (string Name, BucketNeeds Needs, string Reason)[] declarations =
        [
            ("a", new(), "declared twice"),
            ("", new(), "bucket"),
            ("b", new() { Linearizable = true, Conflicts = ConflictMode.LastWriteWins }, "cannot be last-write-wins"),
            ("b", new() { Feed = TimeSpan.FromSeconds(1) }, "from 10 seconds"),
            ("b", new() { Indexes = { ["city"] = new("$.city") } }, "joined by dots"),
            ("b", new() { Indexes = { ["city"] = new("city") { SortPath = "orders" } } }, "needs a sort type"),
        ];

        Assert.All(declarations, bad =>
            Assert.Contains(bad.Reason,
                Assert.Throws<ArgumentException>(() => services.AddDynamoBucket(bad.Name, bad.Needs)).Message));
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task In_a_linked_cluster_the_set_up_only_reports()
    {
        await using var east = await TestCluster.StartAsync(1);
        await east.AddDatacenterAsync("west", nodes: 1);
        await using var services = await ConnectAsync(east, all =>
            all.AddDynamoBucket("users", new BucketNeeds { Feed = TimeSpan.FromDays(1) }));

        Assert.Contains("the cluster is linked", Assert.Single(await services.SetUpDynamoBucketsAsync()).Description);

        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(services)).Status);
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task A_set_up_that_has_failed_for_an_absent_node_can_be_repeated()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var services = await ConnectAsync(cluster, all =>
            all.AddDynamoBucket("names", new BucketNeeds { Linearizable = true, Feed = TimeSpan.FromDays(1) }));
        await cluster.CrashAsync(cluster.Nodes[0]);
        await cluster.AwaitMembershipAsync();

        Assert.Contains("has not reached n1", (await services.SetUpDynamoBucketsAsync())[0].Description);

        await cluster.RestartAsync(cluster.Nodes[0]);
        Assert.Empty(await services.SetUpDynamoBucketsAsync());
        await cluster.CrashAsync(cluster.Nodes[1]);
        await cluster.AwaitMembershipAsync();
        Assert.Empty(await services.SetUpDynamoBucketsAsync());
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task A_set_up_that_reaches_only_a_stale_minority_replaces_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var (stale, others) = (cluster.Nodes[2], cluster.Nodes.Take(2).ToArray());
        await cluster.CrashAsync(stale);
        await cluster.AwaitMembershipAsync();
        await cluster.DeclareIndexAsync("users", "city", new("town"));
        foreach (var other in others) await cluster.CrashAsync(other);
        await cluster.RestartAsync(stale);
        await using var services = new ServiceCollection().AddDynamoClient(cluster.ClientOptions)
            .AddDynamoBucket("users", new BucketNeeds { Indexes = { ["city"] = new("city") } })
            .AddDynamoBucket("events", new BucketNeeds { Feed = TimeSpan.FromDays(1) }).BuildServiceProvider();

        var remaining = await services.SetUpDynamoBucketsAsync();

        Assert.Equal(2, remaining.Count);
        Assert.All(remaining, difference => Assert.Matches("has not reached n1.*n2", difference.Description));
        foreach (var other in others) await cluster.RestartAsync(other);
        await cluster.AwaitMembershipAsync();
        var difference = Assert.Single(await services.SetUpDynamoBucketsAsync());
        Assert.Contains("has the index city on town", difference.Description);
    }

    private static async Task<ServiceProvider> ConnectAsync(
        TestCluster cluster, Func<IServiceCollection, IServiceCollection> declare)
    {
        var services = declare(new ServiceCollection().AddLogging().AddDynamoClient(cluster.ClientOptions))
            .BuildServiceProvider();
        await services.GetRequiredService<IDynamoClient>().GetAsync("connected");
        return services;
    }

    private static async Task<HealthReportEntry> HealthAsync(IServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync())
            .Entries[DynamoSchema.HealthCheckName];

    private async Task<string[]> OptionsAsync(params string[] buckets)
    {
        var cluster = await node.Admin.DirectoryAsync(node.Address, Timeout);
        var indexes = await node.Admin.IndexesAsync(node.Address, Timeout);
        return
        [
            .. buckets.Select(
                bucket => BucketDocument.Of(bucket, new ChangedBucket(cluster, bucket, []), []).ToJsonString()),
            .. indexes.Select(index => $"{index.Bucket}/{index.Name} {index.Declaration}"),
        ];
    }

    internal sealed class Lines(string category = "Dynamo.Client.Schema") : ILoggerProvider, ILogger
    {
        private readonly BlockingCollection<string> _lines = [];

        /// <summary>Runs in the call that logs a line.</summary>
        public Action<string>? OnLine { get; init; }

        public string Take() => _lines.TryTake(out var line, Given.Long) ? line : "no line";

        public ILogger CreateLogger(string categoryName) =>
            categoryName == category
                ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            var line = $"{logLevel}: {formatter(state, exception)}";
            _lines.Add(line);
            OnLine?.Invoke(line);
        }

        public void Dispose() => _lines.Dispose();
    }
}
