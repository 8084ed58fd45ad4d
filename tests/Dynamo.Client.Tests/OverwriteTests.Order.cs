using Akka.Actor;
using Dynamo.Client.Timing;
using Dynamo.Client.Turns;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed partial class OverwriteTests
{
    private static readonly byte[] Written = [9];

    [Fact]
    public async Task Waiting_neighbours_share_the_last_write_and_the_others_get_the_context_of_its_read()
    {
        await using var dynamo = await ConnectToTestAsync();
        using var cancelled = new CancellationTokenSource();
        var calls = new[] { Overwrite(1), Overwrite(2), Overwrite(3), Overwrite(4, cancelled.Token) };
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls[3]);

        Assert.Equal([1, 3], new[] { ServeWrite(), ServeWrite() }.Select(put => put.Value.Span[0]));
        Assert.Equal([Written, Context, Written], (await Task.WhenAll(calls[..3])).Select(put => put.Context.Token.ToArray()));

        Task<PutResult> Overwrite(byte value, CancellationToken token = default) =>
            dynamo.OverwriteAsync("cart", new[] { value }, cancellation: token);
    }

    [Fact]
    public async Task No_write_is_shared_across_a_remove_or_with_other_settings()
    {
        await using var dynamo = await ConnectToTestAsync();
        Task[] calls =
        [
            dynamo.OverwriteAsync("cart", Value), dynamo.OverwriteAsync("cart", Value), dynamo.RemoveAsync("cart"),
            dynamo.OverwriteAsync("cart", Value), dynamo.OverwriteAsync("cart", Value, new(W: 3)),
        ];

        Assert.Equal([false, false, true, false, false], calls.Select(_ => ServeWrite().IsDelete).ToArray());
        await Task.WhenAll(calls);
    }

    [Fact]
    public async Task An_invalid_overwrite_replaces_none()
    {
        await using var dynamo = await ConnectToTestAsync();
        var calls = new[] { Value, Written, new byte[2 << 20] }.Select(value => dynamo.TryOverwriteAsync("cart", value)).ToArray();

        ServeWrite();
        Reply<GetRequest>(new GetReply(0, [], Context, 2));
        Assert.Equal(Written, ServeWrite().Value.ToArray());
        Assert.Equal([null, null, "value-too-large"], (await Task.WhenAll(calls)).Select(result => result.Error?.Code));
    }

    [Fact]
    public async Task A_cancelled_caller_returns_at_once_but_its_write_keeps_the_turn_from_all_but_reads()
    {
        await using var dynamo = await ConnectToTestAsync();
        using var cancelled = new CancellationTokenSource();
        var overwrite = dynamo.OverwriteAsync("cart", Value, cancellation: cancelled.Token);
        Reply<GetRequest>(new GetReply(0, [], Context, 2));
        var (put, client) = (ExpectMsg<ClientBatch>(Given.Long).Requests.Single(), LastSender);
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => overwrite);

        var (remove, get) = (dynamo.RemoveAsync("cart"), dynamo.GetAsync("cart", new(R: 1)));
        Assert.Equal(1, Reply<GetRequest>(new GetReply(0, [], Context, 1)).Quorum.R);
        await get;
        client.Tell(new ClientReplies([new PutReply(put.Id, Written, 2, [])], StateHash), TestActor);
        Assert.True(ServeWrite().IsDelete);
        Assert.True(await remove);
    }

    [Fact]
    public async Task An_operation_whose_wait_runs_out_fails_as_overloaded_and_never_runs()
    {
        var turns = new KeyTurns(ClientClock.Real);
        var stuck = new TaskCompletionSource<DynamoResult<string>>();
        List<string> started = [];
        var first = turns.RunAsync("cart", new Turn<string>(kind: null), _ => stuck.Task, Timeout.InfiniteTimeSpan, default);
        var late = Run("late", TimeSpan.FromMilliseconds(1));
        var last = Run("last", Timeout.InfiniteTimeSpan);

        Assert.False(Assert.IsType<DynamoOverloadedException>((await late.WaitAsync(Given.Long)).Error).MayHaveTakenEffect);
        Assert.Empty(started);
        stuck.SetResult(new("first", null));
        await Task.WhenAll(first, last);
        Assert.Equal(["last"], started);

        Task<DynamoResult<string>> Run(string name, TimeSpan maxWait) => turns.RunAsync("cart", new Turn<string>(kind: null), _ =>
        {
            started.Add(name);
            return Task.FromResult(new DynamoResult<string>(name, null));
        }, maxWait, default);
    }

    [Fact]
    public async Task The_client_of_a_node_lets_small_overwrites_overlap()
    {
        await using var dynamo = await ConnectAsync(options => options with { IsNodeOwned = true });
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, TestActor);
        _ = dynamo.TryOverwriteAsync("cart", Value);
        ExpectMsg<ClientBatch>(Given.Long);

        var second = dynamo.OverwriteAsync("cart", Written);

        Assert.Equal(Written, ServeWrite().Value.ToArray());
        await second;
    }

    private PutRequest ServeWrite()
    {
        Reply<GetRequest>(new GetReply(0, [Value], Context, 2));
        return Reply<PutRequest>(new PutReply(0, Written, 2, []));
    }
}
