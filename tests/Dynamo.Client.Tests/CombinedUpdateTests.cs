using Dynamo.Client.Turns;
using Dynamo.Client.Typed;
using Dynamo.Cluster.Tests;

namespace Dynamo.Client.Tests;

/// <summary>Updates that wait for one linearizable key, and share the put of the one that has the turn.</summary>
public sealed class CombinedUpdateTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private const string Bucket = "hot";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly RequestSettings Patient = new(Timeout: Limit);

    private readonly string _key = $"{Guid.NewGuid()}";

    private DynamoBucket<string> Texts => node.Client.Bucket(Bucket, DynamoCodec.Text);

    public async Task InitializeAsync()
    {
        await node.Admin.SetLinearizableAsync(node.Address, Bucket, isLinearizable: true, Limit);
        await Waiting.UntilAsync(() => Task.FromResult(node.Client.IsLinearizable(Bucket)), Limit);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task They_apply_in_order_and_only_the_last_gets_a_context_that_can_write()
    {
        var updates = Together(() => new[] { Append("a"), Append("b"), Append("c") });

        var results = await Task.WhenAll(updates);

        Assert.Equal(["a", "ab", "abc"], results.Select(result => result.Value));
        Assert.Equal(results[0].Context, results[1].Context);
        await Assert.ThrowsAsync<DynamoConditionException>(() => Texts.PutIfUnchangedAsync(_key, "x", results[1].Context));
        await Texts.PutIfUnchangedAsync(_key, "x", results[2].Context);
    }

    [Fact]
    public async Task An_update_does_not_overtake_an_overwrite()
    {
        var (_, _, last) = Together(() => (Append("a"), Texts.OverwriteAsync(_key, "new", Patient), Append("b")));

        Assert.Equal("newb", (await last).Value);
    }

    [Fact]
    public async Task Only_the_caller_fails_whose_function_throws_or_whose_value_is_too_large()
    {
        var runs = 0;
        var updates = Together(() => new[]
        {
            Append("a"), Texts.UpdateAsync(_key, _ => throw new TimeZoneNotFoundException(), Patient),
            Texts.UpdateAsync(_key, text => $"{text}{++runs}", Patient),
            Append(new string('x', 2 << 20)),
        });

        await Assert.ThrowsAsync<TimeZoneNotFoundException>(() => updates[1]);
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => updates[3]);
        Assert.Equal(["a", "a1"], (await Task.WhenAll(updates[0], updates[2])).Select(result => result.Value));
    }

    [Fact]
    public async Task A_refusal_does_not_stand_if_the_put_on_which_it_rests_has_lost_a_race()
    {
        await using var rival = await node.Cluster.ConnectAsync();
        var isFirstTry = true;
        var (claim, second) = Together(() => (
            Texts.UpdateIfAsync(_key, text => text is null, _ => LoseRace(), Patient),
            Texts.UpdateIfAsync(_key, text => text != "claimed", text => $"{text}, second", Patient)));

        Assert.False((await claim).IsWritten);
        Assert.Equal((true, "rival, second"), ((await second).IsWritten, (await second).Current.Value));

        string LoseRace()
        {
            if (isFirstTry) BlockingCalls.Run(() => rival.OverwriteAsync(new(_key, Bucket), "rival"u8.ToArray()));
            isFirstTry = false;
            return "claimed";
        }
    }

    [Fact]
    public async Task Each_function_sees_the_async_locals_of_its_own_caller()
    {
        var user = new AsyncLocal<string>();

        await Task.WhenAll(Together(() => new[] { AsUserAsync("ann"), AsUserAsync("bob") }));

        Assert.Equal("annbob", (await Texts.GetAsync(_key)).Value);

        async Task AsUserAsync(string name)
        {
            user.Value = name;
            await Texts.UpdateAsync(_key, text => text + user.Value, Patient);
        }
    }

    [Fact]
    public async Task A_caller_that_cancels_while_it_waits_is_left_out()
    {
        using var cancel = new CancellationTokenSource();
        var updates = Together(() =>
        {
            Task<Versioned<string>>[] calls = [Append("a"), Append("b", cancel.Token), Append("c")];
            cancel.Cancel();
            return calls;
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => updates[1]);
        Assert.Equal("ac", (await updates[2]).Value);
    }

    [Fact]
    public async Task An_id_is_recognised_although_an_earlier_operation_of_the_put_takes_it_out_of_the_log()
    {
        var lines = node.Client.Bucket("lines", DynamoCodec.Text);
        var ledger = node.Client.Bucket(Bucket, DynamoCodec.Document<Wallet>()).Ledger(_key, lines, w => w.Log, (_, log) => new(log));
        await BookAsync("a");
        // As if its process had died before it wrote the line.
        Assert.True(await lines.Collection($"{Bucket}/{_key}").RemoveAsync("a"));

        var statuses = await Task.WhenAll(Together(() => new[] { BookAsync("b"), BookAsync("a"), BookAsync("b") }));

        Assert.Equal([OperationStatus.Applied, OperationStatus.AlreadyApplied, OperationStatus.AlreadyApplied], statuses);

        async Task<OperationStatus> BookAsync(string id) =>
            (await ledger.UpdateOnceAsync(id, _ => true, _ => (new(null), id), line => line == id)).Status;
    }

    [Fact]
    public async Task Operations_with_two_types_of_line_share_a_put()
    {
        var wallets = node.Client.Bucket(Bucket, DynamoCodec.Document<Wallet>());
        Func<Wallet, OperationLog?> getLog = wallet => wallet.Log;
        Func<Wallet, OperationLog, Wallet> setLog = (_, log) => new(log);

        var statuses = await Task.WhenAll(Together(() => new[] { BookAsync("a", 1L), BookAsync("b", "text"), BookAsync("c", 2L) }));

        Assert.All(statuses, status => Assert.Equal(OperationStatus.Applied, status));

        async Task<OperationStatus> BookAsync<TLine>(string id, TLine line)
        {
            var ledger = wallets.Ledger(_key, node.Client.Bucket("lines", DynamoCodec.Document<TLine>()), getLog, setLog);
            return (await ledger.UpdateOnceAsync(id, _ => true, _ => (new(null), line), _ => true)).Status;
        }
    }

    [Fact]
    public async Task A_value_is_not_stored_if_its_caller_has_cancelled_during_its_function()
    {
        using var cancel = new CancellationTokenSource();
        var updates = Together(() => new[] { Append("a"), Texts.UpdateAsync(_key, Cancel, Patient, cancellation: cancel.Token) });

        await updates[0];

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => updates[1]);
        Assert.Equal("a", (await Texts.GetAsync(_key)).Value);

        string Cancel(string? text)
        {
            cancel.Cancel();
            return "junk";
        }
    }

    private Task<Versioned<string>> Append(string text, CancellationToken cancellation = default) =>
        Texts.UpdateAsync(_key, before => before + text, Patient, cancellation: cancellation);

    // The calls wait behind a turn that ends only after they have all begun.
    private T Together<T>(Func<T> start)
    {
        var turn = new TaskCompletionSource<DynamoResult<object>>();
        _ = node.Client.InTurnAsync(new(_key, Bucket), new Turn<object>(kind: null), _ => turn.Task, Patient, default);
        var calls = start();
        turn.SetResult(new(new object(), null));
        return calls;
    }

    private sealed record Wallet(OperationLog? Log);
}
