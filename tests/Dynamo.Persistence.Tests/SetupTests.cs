using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Versioning;
using Dynamo.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Persistence.Tests;

public sealed class SetupTests(SharedCluster cluster) : PluginTest(cluster)
{
    [Fact]
    public async Task One_call_sets_up_the_plugins_with_a_client_of_their_own()
    {
        Write(Recover("0"), new Pair("a"));
        using var host = await StartAsync(null, akka => akka.WithDynamoPersistence(
            $"{Cluster.Nodes.ClientOptions.Contacts[0]},Timeout=30s", Bucket,
            journal => journal.AddEventAdapter<Splitter>("split", [typeof(Pair)])));
        var puppet = SpawnIn(host);
        Assert.Equal(["a1", "v1", 1L], ReceiveN(3));
        Call<SaveSnapshotSuccess>(Write(puppet, "b"), actor => actor.SaveSnapshot("s"));
        Recover("[s] 2");

        // The snapshot store must ask the journal's writers.
        var system = host.Services.GetRequiredService<ActorSystem>();
        Assert.Same(
            Backends.Of(system).For(system.Settings.Config.GetConfig(DynamoPersistence.JournalId)),
            Backends.Of(system).NamedIn(system.Settings.Config.GetConfig(DynamoPersistence.SnapshotStoreId)));
        await host.StopAsync();
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task The_journal_works_and_is_healthy_as_long_as_a_majority_of_N_is_up()
    {
        await using var nodes = await TestCluster.StartAsync(4, new() { Hocon = "dynamo.bucket { n = 4, r = 1, w = 1 }" });
        await nodes.AwaitConvergenceAsync();
        await nodes.CrashAsync(nodes.Nodes[3]);
        await nodes.AwaitMembershipAsync();
        using var host = await StartAsync(nodes.ClientAt(nodes.Nodes[0]), akka => akka.WithDynamoPersistence(bucket: Bucket));
        var puppet = SpawnIn(host);
        ExpectMsg(0L);
        Write(puppet, "a");
        Assert.Equal([HealthStatus.Healthy, HealthStatus.Healthy], (await HealthAsync(host)).Select(e => e.Status));

        await nodes.CrashAsync(nodes.Nodes[2]);
        await nodes.AwaitMembershipAsync();
        Call<DynamoException>(puppet, actor => actor.Write("b"));
        Assert.Equal([HealthStatus.Unhealthy, HealthStatus.Unhealthy], (await HealthAsync(host)).Select(e => e.Status));
        await host.StopAsync();
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task The_journal_does_not_follow_its_client_to_another_site()
    {
        await using var east = await TestCluster.StartAsync(1);
        var west = await east.AddDatacenterAsync("west", 1);
        await east.CrashAsync(east.Nodes[0]);
        await using var client = await DynamoClient.ConnectAsync(east.ClientOptions with
        {
            Failover = [$"{west.AddressOf(west.Nodes[0])}"],
            AttemptTimeout = TimeSpan.FromSeconds(0.5),
            Timeout = TimeSpan.FromSeconds(4),
        });
        await client.GetAsync("k");
        Assert.Equal("west", client.Datacenter);
        using var host = await StartAsync(client, akka => akka.WithDynamoPersistence(bucket: Bucket));
        SpawnIn(host);
        ExpectMsg<DynamoUnavailableException>();
        await host.StopAsync();
    }

    [Fact]
    [Trait("Level", "Soak")]
    public async Task The_sequencer_starts_with_the_host_and_reports_a_missing_feed_and_its_lag()
    {
        using var host = await StartAsync(Cluster.Client, akka => akka.WithDynamoPersistence(bucket: Bucket).WithDynamoSequencer());
        await AwaitHealthAsync(HealthStatus.Degraded, "--feed 24h'$");
        var queries = host.Services.GetRequiredService<ActorSystem>().ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier);
        Assert.Equal("no-feed", Observe(queries.AllEvents(Offset.NoOffset())).ExpectMsg<DynamoBadRequestException>().Code);
        await Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromHours(1));
        await AwaitHealthAsync(HealthStatus.Healthy, "^the sequencer lags by [0-9.,]+ s$");

        List<double> lags = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => listener.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) =>
        {
            if (instrument.Name == "dynamo.persistence.sequencer.lag" && Equals(tags[0].Value, Bucket)) lags.Add(value);
        });
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.InRange(Assert.Single(lags), 0, 30);
        await host.StopAsync();

        Task AwaitHealthAsync(HealthStatus status, string pattern) => AwaitAssertAsync(async () => Assert.Contains(
            await HealthAsync(host), entry => entry.Status == status && Regex.IsMatch(entry.Description ?? "", pattern)));
    }

    [Fact]
    public async Task A_last_write_wins_bucket_is_refused()
    {
        await using var admin = DynamoAdmin.Open();
        var options = BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins };
        await admin.SetBucketAsync(Cluster.Nodes.ClientOptions.Contacts[0], Bucket, options, TimeSpan.FromMinutes(1));
        using var host = await StartAsync(Cluster.Client, akka => akka.WithDynamoPersistence(bucket: Bucket));
        SpawnIn(host);
        var refusal = ExpectMsg<DynamoBadRequestException>().Message;
        Assert.EndsWith("--conflicts siblings'", refusal, StringComparison.Ordinal);
        Assert.Equal([refusal, refusal], (await HealthAsync(host)).Select(entry => entry.Description));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("bucket = ok", "has no client")]
    [InlineData("bucket = a-name-that-is-longer-than-the-sixty-four-bytes-that-a-bucket-may-have", "bucket is invalid")]
    [InlineData("value-bytes = lots", "value-bytes must be from 1KiB to 8MiB (got 'lots')")]
    [InlineData("sequencer = maybe", "sequencer must be on or off (got 'maybe')")]
    [InlineData("purge-delay = -1s", "purge-delay must be from 100ms to 1d")]
    public async Task A_wrong_setting_fails_the_start(string setting, string message)
    {
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(null, akka =>
            akka.WithDynamoPersistence(bucket: Bucket).AddHocon($"{DynamoPersistence.JournalId}.{setting}", HoconAddMode.Prepend)));
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_journal_without_a_bucket_fails_the_start_and_names_the_former_default()
    {
        var error = await Assert.ThrowsAsync<ConfigurationException>(
            () => StartAsync(Cluster.Client, akka => akka.WithDynamoPersistence()));
        Assert.EndsWith("are in the bucket persistence", error.Message, StringComparison.Ordinal);
    }

    private static async Task<IHost> StartAsync(IDynamoClient? client, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (client is not null) builder.Services.AddSingleton(client);
        builder.Services.AddAkka("app", configure).AddHealthChecks();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<IEnumerable<HealthReportEntry>> HealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values;

    private IActorRef SpawnIn(IHost host) =>
        host.Services.GetRequiredService<ActorSystem>().ActorOf(Props.Create<Puppet>(Id, Recovery.Default, TestActor));
}
