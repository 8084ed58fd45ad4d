using Dynamo.Client;
using Dynamo.Client.Leases;
using Dynamo.Client.Processors;
using Dynamo.Client.Typed;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>A feed processor whose handler fails, or whose instances disagree, in virtual time.</summary>
public sealed class ProcessorFailureTests
{
    [Fact]
    public void A_target_that_fails_one_call_in_ten_gets_a_large_page_under_one_lease() => WithKeys(100, run =>
    {
        var calls = 0;
        using var instance = new Instance(run, "app")
        {
            Apply = (_, _) => ++calls % 10 == 0 ? throw new IOException("503") : Task.CompletedTask,
        };

        run.Pass(30);

        Assert.Equal(100, instance.Applied.Count);
        Assert.Equal((1, 1), (instance.StartsOver, instance.Fences.Count));
        Assert.Equal(HealthStatus.Healthy, instance.Health.Status);
    });

    [Fact]
    public void A_change_that_always_fails_is_offered_alone_for_a_ttl_and_is_then_read_anew() => WithKeys(8, run =>
    {
        using var instance = new Instance(run, "app")
        {
            Apply = (change, _) => change is { Key: "k5", Value: "v" } ? throw new FormatException("bad") : Task.CompletedTask,
        };

        run.Pass(LeaseUsers.Ttl.TotalSeconds);
        Assert.Equal((1, 1), (instance.Sizes[^1], instance.Fences.Count));
        Assert.Equal(HealthStatus.Degraded, instance.Health.Status);
        run.Await(ProcessedView.SourceOf(instance.Client).OverwriteAsync("k5", "mended"));
        run.Pass(2 * LeaseUsers.Ttl.TotalSeconds);

        Assert.Equal((8, 2), (instance.Applied.Count, instance.Fences.Count));
        Assert.Equal(HealthStatus.Healthy, instance.Health.Status);
    });

    [Fact]
    public void A_stop_does_not_throw_whatever_the_handler_throws() => WithKeys(1, run =>
    {
        using var instance = new Instance(run, "app")
        {
            Apply = (_, stop) =>
            {
                var call = new TaskCompletionSource();
                stop.Register(() => call.SetException(new IOException("the call was cancelled")));
                return call.Task;
            },
        };
        run.Pass(5);
        Assert.Single(instance.Sizes);

        instance.Stop.Cancel();

        Assert.True(run.Cluster.World.RunUntil(() => instance.Running.IsCompleted, LeaseUsers.Ttl));
        Assert.Equal(TaskStatus.RanToCompletion, instance.Running.Status);
    });

    [Fact]
    public void An_expired_cursor_of_the_handlers_own_feed_does_not_reset_the_processor() => WithKeys(1, run =>
    {
        using var instance = new Instance(run, "app");
        run.Pass(5);
        instance.Apply = (_, _) => throw new DynamoCursorExpiredException("the cursor of another bucket has expired");
        run.Await(ProcessedView.SourceOf(instance.Client).OverwriteAsync("next", "v"));
        run.Pass(3 * LeaseUsers.Ttl.TotalSeconds);
        instance.Apply = (_, _) => Task.CompletedTask;
        run.Pass(5);

        Assert.Equal((1, 2), (instance.StartsOver, instance.Applied.Count));
    });

    [Theory]
    [InlineData("k", HealthStatus.Healthy, "runs in another instance")]
    [InlineData("us", HealthStatus.Degraded, "another prefix than 'us'")]
    public void A_waiting_instance_is_healthy_only_with_the_holders_prefix(string prefix, HealthStatus status, string text) =>
        WithKeys(1, run =>
        {
            using var holder = new Instance(run, "holder", "k");
            run.Pass(5);
            using var waiting = new Instance(run, "waiting", prefix);
            run.Pass(15);

            Assert.Equal(status, waiting.Health.Status);
            Assert.Contains(text, waiting.Health.Description, StringComparison.Ordinal);
            Assert.Equal((HealthStatus.Healthy, 1), (holder.Health.Status, holder.StartsOver));
        });

    private static void WithKeys(int keys, Action<ScriptedRun> test) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Partitions: 4));
        run.MakeLinearizable(LeaseUsers.Bucket);
        run.Cluster.Finish(run.Admin.SetFeedAsync(
            run.Nodes[0].Address, ProcessedView.Bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(5)));
        var source = ProcessedView.SourceOf(run.Cluster.Client("writer", resendsPuts: false));
        for (var i = 0; i < keys; i++) run.Await(source.OverwriteAsync($"k{i}", "v"));
        test(run);
    });

    /// <summary>A process that runs the processor, and records the calls of its handler.</summary>
    private sealed class Instance : IFeedHandler<string>, IDisposable
    {
        private readonly ProcessorHealth _health;

        public Instance(ScriptedRun run, string name, string prefix = "")
        {
            Client = run.Cluster.Client(name, resendsPuts: false);
            _health = new(Client.Clock, ProcessedView.Bucket, "view");
            var options = new FeedProcessorOptions { LeaseBucket = LeaseUsers.Bucket, LeaseTtl = LeaseUsers.Ttl, Prefix = prefix };
            var source = ProcessedView.SourceOf(Client);
            Running = new FeedProcessor<string>(source, "view", this, options, _health, NullLogger.Instance).RunAsync(Stop.Token);
        }

        public DynamoClient Client { get; }

        public CancellationTokenSource Stop { get; } = new();

        public Task Running { get; }

        public Func<VersionedChange<string>, CancellationToken, Task> Apply { get; set; } = (_, _) => Task.CompletedTask;

        public HashSet<string> Applied { get; } = [];

        public HashSet<long> Fences { get; } = [];

        /// <summary>The number of changes in each call.</summary>
        public List<int> Sizes { get; } = [];

        public int StartsOver { get; private set; }

        public HealthCheckResult Health => _health.CheckHealthAsync(new()).GetAwaiter().GetResult();

        public async Task HandleAsync(IReadOnlyList<VersionedChange<string>> changes, DynamoLease lease, CancellationToken cancellation)
        {
            Sizes.Add(changes.Count);
            Fences.Add(lease.Fence);
            foreach (var change in changes)
            {
                await Apply(change, cancellation);
                Applied.Add(change.Key);
            }
        }

        public Task StartOverAsync(DynamoLease lease, CancellationToken cancellation)
        {
            StartsOver++;
            Applied.Clear();
            return Task.CompletedTask;
        }

        public void Dispose()
        {
            _health.Dispose();
            Stop.Dispose();
        }
    }
}
