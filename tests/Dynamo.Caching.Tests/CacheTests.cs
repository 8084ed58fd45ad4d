using System.Reflection;
using Dynamo.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Caching.Tests;

public sealed class CacheTests(Node node) : IClassFixture<Node>
{
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = Minutes(20) };
    private readonly Clock _clock = new();
    private readonly DynamoKey _key = new("k", $"{Guid.NewGuid()}");

    private IDistributedCache Cache => CacheOn(node.Client);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5000)]
    public void A_key_of_any_length_is_set_replaced_and_removed(int length)
    {
        var key = new string('k', length);
        Cache.Remove(key);
        Cache.Refresh(key);
        Cache.SetString(key, "one");
        Cache.SetString(key, "");
        Assert.Equal(("", null), (Cache.GetString(key), Cache.GetString(key + "k")));
        Cache.Remove(key);
        Assert.Null(Cache.Get(key));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(1e14)]
    public async Task An_absolute_expiry_may_be_outside_the_range_of_a_TTL(double ms)
    {
        await Cache.SetStringAsync("k", "v", options: new() { AbsoluteExpiration = _clock.Now.AddMilliseconds(ms) });
        _clock.Now = _clock.Now.AddMilliseconds(ms);
        Assert.Null(await Cache.GetAsync("k"));
    }

    [Fact]
    public void An_expiry_in_the_past_is_rejected() => Assert.Throws<ArgumentOutOfRangeException>(
        () => Cache.SetString("k", "v", new() { AbsoluteExpiration = _clock.Now }));

    [Fact]
    public async Task Reads_and_refreshes_slide_the_expiry_but_seldom_write()
    {
        await Cache.SetStringAsync("k", "v", Sliding);
        var stored = await node.Client.GetAsync(_key);
        Assert.InRange(stored.Metadata[0].Ttl!.Value, Minutes(20), Minutes(22));
        Assert.Equal("v", await GetAfterAsync(0.9));
        Assert.Equal(stored.Context, (await node.Client.GetAsync(_key)).Context);
        Assert.Equal("v", await GetAfterAsync(19.99));
        _clock.Now += Minutes(19);
        await Cache.RefreshAsync("k");
        Assert.Equal("v", await GetAfterAsync(19));
        Assert.Null(await GetAfterAsync(21));
    }

    [Fact]
    public async Task Sliding_ends_at_the_absolute_expiry()
    {
        await Cache.SetStringAsync(
            "k", "v",
            options: new() { SlidingExpiration = Minutes(20), AbsoluteExpirationRelativeToNow = Minutes(30) });
        Assert.Equal(("v", "v", null), (await GetAfterAsync(15), await GetAfterAsync(14), await GetAfterAsync(1)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_renewal_does_not_survive_a_concurrent_remove(bool removeWritesFirst)
    {
        await Cache.SetStringAsync("k", "v", Sliding);
        _clock.Now += Minutes(5);
        var slow = CacheOn(Intercepted(async write =>
        {
            await (removeWritesFirst ? Cache.RemoveAsync("k") : Cache.RefreshAsync("k"));
            return await write();
        }));
        await (removeWritesFirst ? slow.RefreshAsync("k") : slow.RemoveAsync("k"));
        Assert.Null(await Cache.GetAsync("k"));
    }

    [Fact]
    public async Task A_renewal_that_a_stalled_node_accepted_does_not_undo_a_remove()
    {
        await Cache.SetStringAsync("k", "v", Sliding);
        var read = await node.Client.GetAsync(_key);
        await Cache.RemoveAsync("k");

        await node.Client.PutAsync(_key, read.Values[0], read.Context);

        Assert.Null(await Cache.GetAsync("k"));
    }

    [Fact]
    public async Task A_set_without_a_response_is_repeated_a_few_times_and_leaves_no_siblings()
    {
        var attempts = 0;
        var cache = CacheOn(Intercepted(async write =>
        {
            attempts++;
            await write();
            return new(null, new DynamoUnavailableException("lost"));
        }));
        await Assert.ThrowsAsync<DynamoUnavailableException>(() => cache.SetStringAsync("k", "v"));
        Assert.Equal((3, 1), (attempts, (await node.Client.GetAsync(_key)).Values.Count));
    }

    [Fact]
    public async Task The_last_set_wins_over_siblings_and_foreign_values()
    {
        await Cache.SetStringAsync("k", "old");
        var old = (await node.Client.GetAsync(_key)).Values[0];
        _clock.Now += Minutes(1);
        await Cache.SetStringAsync("k", "new", Sliding);
        await node.Client.PutAsync(_key, old, DynamoContext.None);
        await node.Client.PutAsync(_key, new byte[] { 1 }, DynamoContext.None);
        Assert.Equal("new", await Cache.GetStringAsync("k"));
        Assert.Single((await node.Client.GetAsync(_key)).Values);
    }

    [Fact]
    public async Task Concurrent_sets_of_one_key_all_succeed()
    {
        var values = Enumerable.Range(0, 30).Select(i => $"{i}").ToArray();
        await Task.WhenAll(values.Select(value => Cache.SetStringAsync("k", value)));
        Assert.Contains(await Cache.GetStringAsync("k"), values);
    }

    private static TimeSpan Minutes(double count) => TimeSpan.FromMinutes(count);

    private Task<string?> GetAfterAsync(double minutes)
    {
        _clock.Now += Minutes(minutes);
        return Cache.GetStringAsync("k");
    }

    private IDistributedCache CacheOn(IDynamoClient client) => new ServiceCollection()
        .AddKeyedSingleton("a", client).AddSingleton<TimeProvider>(_clock).AddDynamoCache(_key.Bucket, "a")
        .BuildServiceProvider().GetRequiredService<IDistributedCache>();

    private IDynamoClient Intercepted(Func<Func<Task<DynamoResult<PutResult>>>, Task<DynamoResult<PutResult>>> write)
    {
        var client = DispatchProxy.Create<IDynamoClient, Proxy>();
        ((Proxy)client).Handler = (method, args) => method.ReturnType == typeof(Task<DynamoResult<PutResult>>)
            ? write(() => (Task<DynamoResult<PutResult>>)method.Invoke(node.Client, args)!)
            : method.Invoke(node.Client, args);
        return client;
    }

    private class Proxy : DispatchProxy
    {
        public Func<MethodInfo, object?[]?, object?>? Handler { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Handler!(targetMethod!, args);
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(56);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
