using System.Reflection;
using Dynamo.Client.Leases;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Tests;

/// <summary>Leases on a real node. The simulation has the pauses and the expiries.</summary>
public sealed class LeaseTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private const string Bucket = "leases";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly string _name = $"{Guid.NewGuid()}";

    public Task InitializeAsync() => node.Admin.SetLinearizableAsync(node.Address, Bucket, isLinearizable: true, Limit);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_second_contender_is_refused_or_waits_and_gets_a_higher_number()
    {
        var began = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var first = (await node.Client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.FromHours(1)))!;
        Assert.Null(await node.Client.TakeLeaseAsync(Bucket, _name));
        var waiting = node.Client.TakeLeaseAsync(Bucket, _name, waitFor: Limit);
        Assert.True(first.IsHeld);

        await first.DisposeAsync();

        await using var second = await waiting;
        Assert.Equal((false, true), (first.IsHeld, first.Lost.IsCancellationRequested));
        Assert.InRange(first.Fence, began, second!.Fence - 1);
    }

    [Fact]
    public async Task The_highest_of_a_fences_siblings_counts()
    {
        var client = DispatchProxy.Create<IDynamoClient, LossyClient>();
        var faults = (LossyClient)client;
        faults.Inner = node.Client;
        var first = (await client.TakeLeaseAsync(Bucket, _name))!;
        await first.DisposeAsync();
        var highest = first.Fence + (long)TimeSpan.FromDays(1).TotalMilliseconds;
        faults.Siblings[new(_name, Bucket) { Sort = "fence" }] = $"{highest}";

        await using var second = await client.TakeLeaseAsync(Bucket, _name);

        Assert.Equal(highest + 1, second!.Fence);
    }

    [Fact]
    public async Task A_lease_that_has_two_holders_is_lost_and_cannot_be_taken()
    {
        var client = DispatchProxy.Create<IDynamoClient, LossyClient>();
        var faults = (LossyClient)client;
        faults.Inner = node.Client;
        await using var lease = (await client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.FromSeconds(6)))!;
        var lost = new TaskCompletionSource();
        await using var registration = lease.Lost.Register(lost.SetResult);

        faults.Siblings[new(_name, Bucket)] = "the holder in another cluster";

        Assert.Null(await client.TakeLeaseAsync(Bucket, _name));
        await lost.Task.WaitAsync(Limit);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_put_without_a_response_is_settled_in_each_step_of_a_take(int step)
    {
        var client = DispatchProxy.Create<IDynamoClient, LossyClient>();
        var faults = (LossyClient)client;
        faults.Inner = node.Client;
        for (var i = 0; i < step; i++) faults.Puts.Enqueue(put => put());
        faults.LoseNextPut(isStored: true, () => Task.CompletedTask);

        await using var lease = await client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.FromHours(1));

        Assert.True(lease!.IsHeld);
        Assert.Empty(faults.Puts);
    }

    [Fact]
    public async Task A_holder_learns_of_its_loss_and_does_not_release_its_successor()
    {
        var leases = node.Client.Bucket(Bucket, DynamoCodec.Text);
        var lease = (await node.Client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.FromSeconds(6)))!;
        var lost = new TaskCompletionSource<bool>();
        await using var registration = lease.Lost.Register(() =>
        {
            var wasHeld = lease.IsHeld;
            BlockingCalls.Run(() => lease.DisposeAsync().AsTask());
            lost.SetResult(wasHeld);
        });

        await leases.OverwriteAsync(_name, "operator");

        Assert.False(await lost.Task.WaitAsync(Limit));
        Assert.Equal("operator", (await leases.GetAsync(_name)).Value);
    }

    [Fact]
    public async Task A_take_that_is_cancelled_after_its_put_leaves_the_lease_free()
    {
        using var cancel = new CancellationTokenSource();
        var client = DispatchProxy.Create<IDynamoClient, LossyClient>();
        var faults = (LossyClient)client;
        faults.Inner = node.Client;
        faults.LoseNextPut(isStored: true, cancel.CancelAsync);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.FromHours(1), cancellation: cancel.Token));

        await using var next = await node.Client.TakeLeaseAsync(Bucket, _name);
        Assert.NotNull(next);
    }

    [Fact]
    public async Task An_ordinary_bucket_and_a_ttl_out_of_range_are_refused()
    {
        var error = await Assert.ThrowsAsync<DynamoBadRequestException>(() => node.Client.TakeLeaseAsync("ordinary", _name));

        Assert.Equal(FailureCodes.NotLinearizable, error.Code);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => node.Client.TakeLeaseAsync(Bucket, _name, ttl: TimeSpan.Zero));
    }
}
