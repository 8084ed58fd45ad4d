using System.Runtime.CompilerServices;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Typed feeds on a <see cref="TestCluster"/>. Each test has its own bucket.</summary>
public sealed class TypedFeedTests(TypedFeedTests.ThreeNodes nodes) : IClassFixture<TypedFeedTests.ThreeNodes>
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private DynamoClient Client => nodes.Client;

    [Fact]
    public async Task Keys_and_items_arrive_with_values_and_contexts_and_a_cursor_resumes()
    {
        var bucket = await BucketAsync();
        await bucket.PutAsync("a", 1, default);
        await bucket.PutAsync("b", 2, default);
        await bucket.Collection("a").PutAsync("x", 3, default);
        var (changes, cursor) = await ReadAsync(bucket.WatchAsync(untilCaughtUp: true));
        Assert.Equal([("a", null, 1), ("a", "x", 3), ("b", null, 2)], changes.Select(c => (c.Key, SortOf(c), c.Value)));

        await bucket.PutIfUnchangedAsync("a", 4, changes[0].Context);
        await bucket.Collection("a").DeleteAsync("x", changes[1].Context);
        (changes, _) = await ReadAsync(bucket.WatchAsync(cursor, untilCaughtUp: true));
        Assert.Equal(
            [(null, false, 4, 1), ("x", true, 0, 0)],
            changes.Where(c => c.Key == "a").Select(c => (SortOf(c), c.IsGone, c.Value, c.Siblings)));
    }

    [Fact]
    public async Task A_feed_keeps_its_prefix_when_the_caller_reuses_the_memory()
    {
        var bucket = await BucketAsync();
        var prefix = "a"u8.ToArray();
        await using var pages = Client.WatchAsync(new(bucket.Name) { Prefix = prefix }).GetAsyncEnumerator();
        await pages.MoveNextAsync();

        prefix[0] = (byte)'b';
        for (var round = 0; round < 3; round++)
        {
            await bucket.PutAsync($"b{round}", 1, default);
            await bucket.PutAsync($"a{round}", 1, default);
            do await pages.MoveNextAsync().AsTask().WaitAsync(Given.Long);
            while (!pages.Current.Changes.Any(change => change.Key == new DynamoKey($"a{round}", bucket.Name)));
            Assert.All(pages.Current.Changes, change => Assert.Equal((byte)'a', change.Key.Bytes.Span[0]));
        }
    }

    [Fact]
    public async Task An_unreadable_value_fails_only_its_own_change_and_its_context_repairs_it()
    {
        var bucket = await BucketAsync();
        await bucket.PutAsync("conflict", 1, default);
        await bucket.PutAsync("conflict", 2, default);
        await Client.ApplyAsync(new DynamoKey("counter", bucket.Name), DynamoUpdate.Increment(1));
        await bucket.PutAsync("good", 3, default);
        await Client.PutAsync(new DynamoKey("text", bucket.Name), "no number"u8.ToArray(), default);
        await Client.PutAsync(new DynamoKey((byte[])[0xFF], bucket.Name), "4"u8.ToArray(), default);

        var (changes, cursor) = await ReadAsync(bucket.WatchAsync(untilCaughtUp: true));
        Assert.Equal(
            [
                ("conflict", FailureCodes.Conflict), ("counter", FailureCodes.BadFormat), ("good", null),
                ("text", FailureCodes.BadFormat),
            ],
            changes.Select(change => (change.Key, change.Error?.Code)));
        foreach (var change in changes.Where(change => change.Error is not null))
        {
            Assert.False(change.IsGone);
            Assert.Same(change.Error, Assert.ThrowsAny<DynamoException>(() => change.Value));
            await bucket.PutAsync(change.Key, 3, change.Context);
        }
        (changes, _) = await ReadAsync(bucket.WatchAsync(cursor, untilCaughtUp: true));
        Assert.Equal([3, 3, 3], changes.Where(change => change.Key != "good").Select(change => change.Value));
    }

    [Fact]
    public async Task A_resolver_runs_once_on_demand_and_its_failure_does_not_end_the_feed()
    {
        var calls = 0;
        var bucket = await BucketAsync(ConflictResolver.Of<int>(siblings => ++calls > 0 ? siblings.Sum() : 0));
        foreach (var (key, value) in new[] { ("large", int.MaxValue), ("large", 1), ("small", 1), ("small", 2) })
            await bucket.PutAsync(key, value, default);
        var (changes, _) = await ReadAsync(bucket.WatchAsync(untilCaughtUp: true));
        Assert.Equal(0, calls);
        Assert.IsType<OverflowException>(Assert.IsType<DynamoFormatException>(changes[0].Error).InnerException);
        Assert.StartsWith("the key large: ", changes[0].Error!.Message, StringComparison.Ordinal);
        Assert.Equal((null, 3, 2, 2), (changes[1].Error, changes[1].Value, changes[1].Siblings, calls));
    }

    [Fact]
    public async Task A_prefix_selects_keys_and_a_collection_only_its_own_items()
    {
        var bucket = await BucketAsync();
        await bucket.PutAsync("c1", 1, default);
        await bucket.Collection("c1").PutAsync("x", 2, default);
        await bucket.Collection("c17").PutAsync("x", 3, default);
        await bucket.PutAsync("d", 4, default);
        var (changes, _) = await ReadAsync(bucket.WatchAsync(prefix: "c1", untilCaughtUp: true));
        Assert.Equal([1, 2, 3], changes.Select(change => change.Value));
        (changes, _) = await ReadAsync(bucket.Collection("c1").WatchAsync(untilCaughtUp: true));
        Assert.Equal(2, Assert.Single(changes).Value);
        Assert.Throws<DynamoBadRequestException>(() => bucket.Collection("").WatchAsync());
    }

    [Fact]
    public async Task Turning_a_feed_off_expires_its_cursors()
    {
        var bucket = await BucketAsync();
        var (_, cursor) = await ReadAsync(bucket.WatchAsync(untilCaughtUp: true));
        await nodes.Cluster.SetFeedAsync(bucket.Name, null);
        await Assert.ThrowsAsync<DynamoCursorExpiredException>(() => ReadAsync(bucket.WatchAsync(cursor)));
        var refused = await Assert.ThrowsAsync<DynamoBadRequestException>(() => ReadAsync(bucket.WatchAsync()));
        Assert.Equal(FailureCodes.NoFeed, refused.Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cancelling_ends_a_waiting_enumeration(bool isTokenOfEnumerator)
    {
        var bucket = await BucketAsync();
        using var stop = new CancellationTokenSource();
        var reading = await FollowAsync(isTokenOfEnumerator
            ? bucket.WatchAsync().WithCancellation(stop.Token)
            : bucket.WatchAsync(cancellation: stop.Token).WithCancellation(default));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(Given.Long));
    }

    [Fact]
    public async Task Disposing_the_client_ends_a_waiting_enumeration_and_later_ones()
    {
        var client = await nodes.Cluster.ConnectAsync();
        var bucket = client.Bucket((await BucketAsync()).Name, DynamoCodec.Document<int>());
        var reading = await FollowAsync(bucket.WatchAsync().WithCancellation(default));
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading.WaitAsync(Given.Long));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => ReadAsync(bucket.WatchAsync()));
    }

    private static string? SortOf(VersionedChange<int> change) =>
        change.Sort is { } sort ? System.Text.Encoding.UTF8.GetString(sort.Bytes.Span) : null;

    /// <returns>The last change of each key and item, in their order.</returns>
    private static async Task<(VersionedChange<int>[] Changes, string Cursor)> ReadAsync(
        IAsyncEnumerable<VersionedFeedPage<int>> feed)
    {
        var pages = await feed.ToListAsync().AsTask().WaitAsync(Given.Long);
        Assert.True(pages[^1].IsCaughtUp);
        var last = pages.SelectMany(page => page.Changes).Reverse().DistinctBy(change => (change.Key, change.Sort));
        return ([.. last.OrderBy(change => $"{change.Key} {SortOf(change)}", StringComparer.Ordinal)], pages[^1].Cursor);
    }

    /// <returns>The enumeration, once it has caught up.</returns>
    private static async Task<Task> FollowAsync(ConfiguredCancelableAsyncEnumerable<VersionedFeedPage<int>> feed)
    {
        var caughtUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = Task.Run(async () =>
        {
            await foreach (var page in feed)
                if (page.IsCaughtUp) caughtUp.TrySetResult();
        });
        await await Task.WhenAny(caughtUp.Task, reading).WaitAsync(Given.Long);
        return reading;
    }

    private async Task<DynamoBucket<int>> BucketAsync(IConflictResolver<int>? resolver = null)
    {
        var name = $"b{Guid.NewGuid():n}";
        await nodes.Cluster.SetFeedAsync(name, Hour);
        return Client.Bucket(name, DynamoCodec.Document<int>(), resolver);
    }

    public sealed class ThreeNodes : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public DynamoClient Client { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            // No test here is about time, so a busy machine must not fail a request.
            Cluster = await TestCluster.StartAsync(
                3, new() { Hocon = "dynamo.request { replica-timeout = 5s, timeout = 15s }" });
            Client = await Cluster.ConnectAsync();
        }

        public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
    }
}
