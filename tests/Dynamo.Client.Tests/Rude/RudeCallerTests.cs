using System.Globalization;
using System.Reflection;
using Dynamo.Client.Admin;
using Dynamo.Testing;

namespace Dynamo.Client.Tests.Rude;

public sealed class RudeCallerTests(RudeCallerTests.Nodes nodes) : IClassFixture<RudeCallerTests.Nodes>
{
    private const int GateSeeds = 6;
    private const int SoakSeeds = 200;

    [Fact]
    [Trait("Level", "Gate")]
    public Task A_rude_caller_breaks_no_rule() => PlayAsync(
        Environment.GetEnvironmentVariable("DYNAMO_SEED") is { } seed
            ? [int.Parse(seed, CultureInfo.InvariantCulture)] : Enumerable.Range(1, GateSeeds));

    [Fact]
    [Trait("Level", "Soak")]
    public async Task New_seeds_make_every_drawn_call_and_break_no_rule()
    {
        var called = await PlayAsync(Enumerable.Range(Random.Shared.Next(1 << 30), SoakSeeds));
        Assert.Empty(PublicCalls.Drawn.Except(called).Select(PublicCalls.NameOf));
    }

    [Theory]
    [Trait("Level", "Gate")]
    [InlineData(typeof(KeepsBuffers), "OwnBytes")]
    [InlineData(typeof(TakesNoTurns), "CallOrder")]
    [InlineData(typeof(FailsNeighbours), "FailsAlone")]
    [InlineData(typeof(RestartsTtls), "KeptExpiry")]
    [InlineData(typeof(StartsOutOfTurn), "BurstsInTurn")]
    [InlineData(typeof(SettlesUnstored), "BurstsInTurn")]
    public async Task Each_rule_catches_its_mutation(Type mutation, string rule)
    {
        var broken = DispatchProxy.Create(typeof(IDynamoClient), mutation);
        ((Mutation)broken).Client = nodes.Client;
        var caller = new RudeCaller((IDynamoClient)broken, seed: 1);
        var findings = await (Enum.Parse<Rule>(rule) switch
        {
            Rule.KeptExpiry => caller.UpdateExpiringKeysAsync(nodes.Reader),
            Rule.BurstsInTurn => caller.CrowdOneKeyAsync(nodes.Reader),
            _ => caller.RunAsync(nodes.Reader),
        });
        Assert.Contains(rule, findings.Select(finding => finding.Rule.ToString()));
    }

    [Fact]
    [Trait("Level", "Gate")]
    public async Task Many_callers_that_overwrite_one_key_fail_none_and_leave_one_value()
    {
        await Task.WhenAll(Enumerable.Range(0, 64).Select(caller => Task.Run(async () =>
        {
            for (var i = 0; i < 20; i++) await nodes.Client.OverwriteAsync("hot", new[] { (byte)caller, (byte)i });
        })));
        Assert.Single((await nodes.Client.GetAsync("hot", new(R: 3))).Values);
    }

    private async Task<HashSet<MethodInfo>> PlayAsync(IEnumerable<int> seeds)
    {
        HashSet<MethodInfo> called = [];
        foreach (var (index, seed) in seeds.Index())
        {
            var caller = new RudeCaller(nodes.Client, seed);
            var findings = await caller.RunAsync(nodes.Reader, hasBurst: index == 0);
            findings.AddRange(await caller.UpdateExpiringKeysAsync(nodes.Reader));
            if (index == 0) findings.AddRange(await caller.CrowdOneKeyAsync(nodes.Reader));
            var kinds = findings.GroupBy(finding => finding.Rule).Select(kind => $"{kind.Key} x {kind.Count()}: {kind.First().What}");
            Assert.True(findings.Count == 0, $"DYNAMO_SEED={seed}\n{string.Join('\n', kinds)}");
            called.UnionWith(caller.Called);
        }
        return called;
    }

    public sealed class Nodes : IAsyncLifetime
    {
        private TestCluster _cluster = null!;

        public DynamoClient Client { get; private set; } = null!;

        public DynamoClient Reader { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            _cluster = await TestCluster.StartAsync(3);
            await _cluster.DeclareIndexAsync(RudeCaller.Bucket, RudeCaller.Index, new("term"));
            await MakeBucketsAsync();
            Client = await _cluster.ConnectAsync();
            Reader = await _cluster.ConnectAsync();
            await Indexes.DynamoIndexes.DeclaredIndex(Client, RudeCaller.Bucket, RudeCaller.Index).FindPageAsync("built");
        }

        public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

        private async Task MakeBucketsAsync()
        {
            await using var admin = DynamoAdmin.Open();
            var (node, timeout) = (_cluster.AddressOf(_cluster.Nodes[0]), TimeSpan.FromMinutes(1));
            var ttlMs = (long)ExpiringKeys.BucketTtl.TotalMilliseconds;
            foreach (var bucket in new[] { RudeCaller.ExpiringBucket, RudeCaller.LinearizableBucket })
                await admin.ChangeBucketAsync(node, bucket, options => options with { TtlMs = ttlMs }, timeout);
            await admin.SetLinearizableAsync(node, RudeCaller.LinearizableBucket, isLinearizable: true, timeout);
        }
    }

    public class Mutation : DispatchProxy
    {
        public IDynamoClient Client { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(Client, BindingFlags.DoNotWrapExceptions, null, args, null);
    }

    /// <summary>Reads the caller's buffer after the call has ended, and stores what it finds.</summary>
    public class KeepsBuffers : Mutation
    {
        private (DynamoKey Key, ReadOnlyMemory<byte> Value)? _former;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is [DynamoKey key, ReadOnlyMemory<byte> value, ..])
            {
                if (_former is { } former) _ = Client.TryPutAsync(former.Key, former.Value, DynamoContext.None);
                _former = (key, value);
            }
            return base.Invoke(targetMethod, args);
        }
    }

    /// <summary>The read of each overwrite has overtaken all earlier writes, whatever the timing.</summary>
    public class TakesNoTurns : Mutation
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(Client.OverwriteAsync) && args is [DynamoKey key, ReadOnlyMemory<byte> value, ..]
                ? Client.PutAsync(key, value, DynamoContext.None) : base.Invoke(targetMethod, args);
    }

    /// <summary>The put of an update takes the bucket's TTL.</summary>
    public class RestartsTtls : Mutation
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(Client.PutIfUnchangedAsync)) args![3] = null;
            return base.Invoke(targetMethod, args);
        }
    }

    /// <summary>Each remove of a burst starts before the overwrites, whatever the timing, and so finds nothing.</summary>
    public class StartsOutOfTurn : Mutation
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod!.Name, args) switch
        {
            (nameof(Client.RemoveAsync), _) => Task.FromResult(false),
            (nameof(Client.OverwriteAsync), [DynamoKey key, ReadOnlyMemory<byte> value, ..]) => Client.OverwriteAsync(key, value),
            _ => base.Invoke(targetMethod, args),
        };
    }

    /// <summary>Each update ends as stored, as if it had shared the put of another that left its change out.</summary>
    public class SettlesUnstored : Mutation
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(Client.PutIfUnchangedAsync)
                ? Task.FromResult(new PutResult(DynamoContext.None, W: 2, [])) : base.Invoke(targetMethod, args);
    }

    /// <summary>Loses the put after one that no message holds.</summary>
    public class FailsNeighbours : Mutation
    {
        private bool _isPoisoned;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is not [DynamoKey, ReadOnlyMemory<byte> value, ..]) return base.Invoke(targetMethod, args);
            var wasPoisoned = Interlocked.Exchange(ref _isPoisoned, value.Length > 1 << 20);
            return wasPoisoned ? throw new DynamoUnavailableException("no answer") : base.Invoke(targetMethod, args);
        }
    }
}
